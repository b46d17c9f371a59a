package cluster

import (
	"cmp"
	"path/filepath"

	"paas/cluster/radix"
)

// ProjectSource is a Git repository with a Compose file, whose commits a project applies.
type ProjectSource struct {
	Source
	// Branch is "" for main, or else master.
	Branch string `json:"branch,omitempty"`
	// Files are paths in the repository, merged in order. Without any, the usual file in its root is read.
	Files []string `json:"files,omitempty"`
	// Uses names the variables that the last commit's files have looked up, sorted. A change of one applies it again.
	Uses []string `json:"uses,omitempty"`
	// Approval is nil unless the last commit needs one.
	Approval *Approval `json:"approval,omitempty"`
	// Services has what the source has last applied to each service, by its name. It needs LevelOrigins.
	Services map[string]AppliedService `json:"-" cbor:"services,omitempty"`
}

// Approval describes what a commit would do beyond changing code.
type Approval struct {
	// ID covers Commit and Reasons.
	ID      string   `json:"id"`
	Commit  string   `json:"commit"`
	Reasons []string `json:"reasons"`
	// Token is that of the approving user, with whose rights the commit is applied. It is "" until then.
	Token TokenID `json:"token,omitempty"`
}

// maxComposeFiles limits ProjectSource.Files.
const maxComposeFiles = 10

// ValidateComposeFiles returns an error unless files can be those of a ProjectSource.
func ValidateComposeFiles(files []string) error {
	if len(files) > maxComposeFiles {
		return Invalid("git_source", "too many Compose files").Because("the limit is %d", maxComposeFiles)
	}
	for _, name := range files {
		if !filepath.IsLocal(name) || ValidateLine("file", name) != nil {
			return Invalid("git_source", "file %s is not valid", Quote(name)).
				Because("it must be a path in the repository, such as deploy/compose.yaml")
		}
	}
	return nil
}

// Unit is what a Git source deploys, and what reviews copy: an app or a project. Exactly one field is set.
type Unit struct {
	App     AppName
	Project ProjectName
}

// Name returns the name of the app or the project.
func (u Unit) Name() string { return cmp.Or(string(u.App), string(u.Project)) }

// String returns "app NAME" or "project NAME".
func (u Unit) String() string {
	if u.Project != "" {
		return "project " + u.Name()
	}
	return "app " + u.Name()
}

// Flag returns the flag that selects u in a command.
func (u Unit) Flag() string {
	if u.Project != "" {
		return "-p " + u.Name()
	}
	return "-a " + u.Name()
}

// Page returns the path of u in the dashboard.
func (u Unit) Page() string {
	if u.Project != "" {
		return "/projects/" + u.Name()
	}
	return "/apps/" + u.Name()
}

// SourceOf returns the source of u, or nil.
func (s *State) SourceOf(u Unit) *Source {
	if p, _ := s.Project(u.Project); p.Source != nil {
		return &p.Source.Source
	}
	if a, ok := radix.Get(s.apps, u.App); ok {
		return a.Source
	}
	return nil
}

// ReviewsOf returns the reviews of u, or nil if they are off.
func (s *State) ReviewsOf(u Unit) *Reviews {
	if a, ok := radix.Get(s.apps, u.App); ok {
		return a.Reviews
	}
	p, _ := s.Project(u.Project)
	return p.Reviews
}

// ReviewEnvironment returns the temporary environment of a project's review, or nil.
func (s *State) ReviewEnvironment(parent ProjectName, id ReviewID) *Project {
	for _, p := range s.Environments(parent) {
		if p.Review != nil && p.Review.ID == id {
			return p
		}
	}
	return nil
}

// OriginalOf returns the service of the parent project that a service of a review environment takes after. It returns nil if
// the parent lacks that service, and for all other apps.
func (s *State) OriginalOf(a *App) *App {
	if p := s.ProjectOf(a); p != nil && p.Review != nil && a.Project != nil {
		return s.Members(p.Parent)[a.Project.Service]
	}
	return nil
}

// Untrusted reports whether an app runs a commit that may not have secrets, such as that of a fork.
func (s *State) Untrusted(a *App) bool {
	p := s.ProjectOf(a)
	return a.IsReview() && !a.Child.Trusted || p != nil && p.Review != nil && !p.Review.Trusted
}
