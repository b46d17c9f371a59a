package cluster

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"paas/cluster/radix"
)

// ProjectName is the name of a project.
type ProjectName string

const (
	// ProcessMain is the process type of a Compose service that is not public.
	ProcessMain ProcessType = "main"
	// MaxServices limits the services of a project, each of which may be linked to all others.
	MaxServices = MaxLinks
	// maxTitle limits the characters of Project.Title.
	maxTitle = 63
	// maxAliases limits ProjectMember.Aliases.
	maxAliases = 20
)

var (
	projectNameRE = Pattern(`^[a-z0-9][a-z0-9_-]{0,62}$`)
	serviceNameRE = Pattern(`^[a-zA-Z0-9._-]{1,63}$`)
	aliasRE       = Pattern(`^[a-z0-9_][a-z0-9_-]{0,62}(\.[a-z0-9_][a-z0-9_-]{0,62}){0,3}$`)
)

// Validate checks n against the rules of the Compose Specification.
func (n ProjectName) Validate() error {
	if !projectNameRE().MatchString(string(n)) {
		return Invalid("project", "project name %s is not valid", Quote(string(n))).
			Because("a name must be at most 63 lowercase letters, digits, dashes and underscores").
			WithHint("choose another, such as shop or shop-staging")
	}
	return nil
}

// ValidateProjectTitle returns an error unless title can be that of a Project.
func ValidateProjectTitle(title string) error {
	if title != "" && (ValidateLine("title", title) != nil || utf8.RuneCountInString(title) > maxTitle || strings.TrimSpace(title) != title) {
		return Invalid("project", "display name %s is not valid", Quote(title)).
			Because("it must be at most %d printable characters, without a space at either end", maxTitle)
	}
	return nil
}

// Project holds what the services of a project share. It exists from LevelDataOwners on, for as long as the project is
// kept, or has a service, a volume or a backup.
type Project struct {
	// ID is "" below LevelOrigins.
	ID   ProjectID   `json:"id,omitempty"`
	Name ProjectName `json:"name"`
	// Title is what the dashboard calls the project, or "". The name cannot change, because files, Git remotes and the names of
	// apps and volumes derive from it.
	Title string `json:"title,omitempty"`
	// Secrets has the generated values by variable. They are not part of an app, because data that was initialized or
	// encrypted with one outlives a failed deployment, and the app itself.
	Secrets map[string]ProjectSecret `json:"secrets,omitempty"`
	// Former lists the names under which destroyed services have left their data, sorted.
	Former []AppName `json:"former,omitempty"`
	// FormerConfigs are kept for as long as that data, the newest last.
	FormerConfigs []FormerConfig `json:"former_configs,omitempty"`
	// Doomed lists the volumes that are destroyed as soon as their replicas have stopped.
	Doomed []VolumeID `json:"doomed,omitempty"`
	// FormerParent is the Parent of a destroyed environment. A new environment of it may replace this record.
	FormerParent ProjectName `json:"former_parent,omitempty"`

	// Kept is set once a user has created or configured the project. It then stays without services, until it is destroyed.
	Kept bool `json:"kept,omitempty"`
	// Parent is the project of which this one is an environment. A parent has no parent.
	Parent ProjectName `json:"parent,omitempty"`
	// Review is nil unless this is the temporary environment of a pull request or a branch.
	Review *ProjectReview `json:"review,omitempty"`
	// Inherited names the shared variables that a review environment has from its parent, from LevelInheritPatterns on.
	Inherited []string `json:"-" cbor:"inherited,omitempty"`
	// Cloning names the source of a clone until all of its services run.
	Cloning ProjectName `json:"cloning,omitempty"`
	// Protected reserves secrets, shells and data for operators, and prevents the destruction of apps and volumes.
	Protected bool `json:"protected,omitempty"`
	// Roles apply to all of the project's apps and environments.
	Roles map[UserName]Role `json:"roles,omitempty"`

	// Config has the shared variables, sealed for Key. Revision is the Raft index of their last change.
	Config   map[string]Secret `json:"config,omitempty"`
	Revision uint64            `json:"revision,omitempty"`
	// RevisedBy has last set or unset one, and is the author of the releases that pass them on. It needs LevelStoredFacts.
	RevisedBy string `json:"revised_by,omitempty"`

	// File is the Compose file that was applied last, as a sealed api.ProjectFile. It is empty if the file was local.
	File Secret `json:"file,omitzero"`
	// Template names the template that the project was installed from, and Notes tell how to sign in to it.
	Template string   `json:"template,omitempty"`
	Notes    []string `json:"notes,omitempty"`

	// Source is nil unless the project follows a Git repository. Reviews is nil unless its pull requests get environments.
	Source  *ProjectSource `json:"source,omitempty"`
	Reviews *Reviews       `json:"reviews,omitempty"`
	// Repository is nil until the project's Git remote is first used.
	Repository *ProjectRepository `json:"repository,omitempty"`
}

// ProjectReview identifies the review of a temporary environment.
type ProjectReview struct {
	ID ReviewID `json:"id"`
	// Trusted lets the environment have variables and data of its parent. It never changes.
	Trusted bool `json:"trusted,omitempty"`
}

// Key returns the key for which the project's values are sealed. No app can have it.
func (n ProjectName) Key() AppKey { return AppKey("project:" + n) }

// AppName returns the usual name of a service's app.
func (n ProjectName) AppName(service string) AppName { return AppName(Slug(string(n) + "-" + service)) }

// IsUsualName reports whether app can be the result of AppName.
func (n ProjectName) IsUsualName(app AppName) bool {
	prefix := Slug(string(n)) + "-"
	return strings.HasPrefix(string(app), prefix[:min(len(prefix), slugPrefix)])
}

// slugPrefix is the part of a long name that Slug keeps.
const slugPrefix = 33

// Slug returns a valid name for an app or a volume. A long name is cut, and stays unique through a hash.
func Slug(name string) string {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	s := strings.Join(words, "-")
	if s == "" || s[0] < 'a' {
		s = strings.TrimSuffix("x"+s, "-")
	}
	if sum := sha256.Sum256([]byte(name)); len(s) > maxAppName {
		return fmt.Sprintf("%s-%x", strings.TrimSuffix(s[:slugPrefix], "-"), sum[:3])
	}
	return s
}

// Root returns the name of p's parent, or its own.
func (p Project) Root() ProjectName { return cmp.Or(p.Parent, p.Name) }

// FindProject returns a project that is kept or has services, or an Error of KindNotFound.
func (s *State) FindProject(name ProjectName) (Project, error) {
	p, _ := s.Project(name)
	if p.Kept || len(s.Members(name)) > 0 {
		return p, nil
	}
	return p, cmp.Or[error](name.Validate(), NotFound("project", "no project %s", name).WithFix("list them", "paas projects"))
}

// Projects yields the records of all projects by name. A project of an earlier version may have none.
func (s *State) Projects() iter.Seq[*Project] { return radix.Values(s.projects) }

// Environments returns the kept environments of a project by name.
func (s *State) Environments(parent ProjectName) (all []*Project) {
	for p := range s.Projects() {
		if p.Parent == parent && p.Kept {
			all = append(all, p)
		}
	}
	return all
}

// Projects yields the projects that changed.
func (d Diff) Projects() iter.Seq2[*Project, *Project] {
	return radix.Diff(d.Old.projects, d.New.projects)
}

// ProjectsChanged reports whether a project was written.
func (d Diff) ProjectsChanged() bool { return d.Old.projects != d.New.projects }

// RemoveProject drops the record of a project.
func (d *Draft) RemoveProject(name ProjectName) { radix.Delete(&d.s.projects, name) }

// ProjectSecret is a value that is sealed like a variable of the app with the key SealedFor, which may be gone.
type ProjectSecret struct {
	Value     Secret `json:"value"`
	SealedFor AppKey `json:"sealed_for"`
}

// Project returns the record of a project. If there is none, only its name is set.
func (s *State) Project(name ProjectName) (p Project, exists bool) {
	if found, ok := radix.Get(s.projects, name); ok {
		return *found, true
	}
	return Project{Name: name}, false
}

// PutProject stores p.
func (d *Draft) PutProject(p Project) { radix.Set(&d.s.projects, p.Name, &p) }

// AddFormer records that the project may have data under the name of an app.
func (p *Project) AddFormer(name AppName) {
	p.Former = slices.Sorted(slices.Values(append(withoutName(p.Former, name), name)))
}

// renameFormer makes projects follow their data if another app has taken it over, and is renamed.
func (d *Draft) renameFormer(from, to AppName) {
	for found := range radix.Values(d.State().projects) {
		if p := *found; slices.Contains(p.Former, from) {
			p.AddFormer(to)
			d.PutProject(p)
		}
	}
}

// RemoveEmptyProjects removes the projects whose last service, volume or backup has gone since the state before.
func (d *Draft) RemoveEmptyProjects(before *State) {
	if radix.Len(d.s.apps) >= radix.Len(before.apps) && radix.Len(d.s.volumes) >= radix.Len(before.volumes) &&
		radix.Len(d.s.archives) >= radix.Len(before.archives) {
		return
	}
	s := d.State()
	for p := range radix.Values(s.projects) {
		if !p.Kept && len(p.Former) > 0 && len(s.Members(p.Name)) == 0 && !slices.ContainsFunc(p.Former, s.HasData) {
			radix.Delete(&d.s.projects, p.Name)
		} else if next := *p; p.FormerConfigs != nil && !slices.ContainsFunc(p.Former, s.HasData) {
			next.FormerConfigs = nil
			d.PutProject(next)
		}
	}
}
