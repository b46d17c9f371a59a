package cluster

import (
	"path"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster/radix"
)

// Bounds of a repository's refs: they are part of the state, which every server
// holds in memory. A branch name has as many bytes as an app's longest host name,
// with room to spare; no mirror that people push has ten thousand refs.
const (
	MaxRefs    = 10_000
	MaxRefName = 512
)

// Repository is where the refs of an app's git history are: the truth, whatever a
// server's disk says. The objects are on the servers' disks, on a majority of them
// before a ref moves to one.
type Repository struct {
	App  AppName `json:"app"`
	Refs []Ref   `json:"refs"` // by name, each once
	// Index is the Raft index of the last change.
	Index uint64 `json:"index"`
}

// Ref is one name and the full hash of the object that it points at.
type Ref struct {
	Name string `json:"name"` // "refs/heads/main"
	Hash string `json:"hash"`
	// IdleSince is when retention first saw a branch at Hash, and ExpiresAt when it will delete it. Both may be zero.
	IdleSince time.Time `json:"idle_since,omitzero"`
	ExpiresAt time.Time `json:"expires_at,omitzero"`
}

// RefMove is one change of a ref. "" in place of a hash says that the ref is not there.
type RefMove struct {
	Name string `json:"name"`
	Old  string `json:"old,omitempty"`
	New  string `json:"new,omitempty"`
}

// Hash is where a ref is, "" if it is not there; r may be nil.
func (r *Repository) Hash(name string) string {
	if r == nil {
		return ""
	}
	if i, found := r.find(name); found {
		return r.Refs[i].Hash
	}
	return ""
}

// Moved returns r after a move, whatever the ref was before.
func (r Repository) Moved(m RefMove) Repository {
	i, found := r.find(m.Name)
	r.Refs = slices.Clone(r.Refs)
	switch {
	case found && m.New == "":
		r.Refs = slices.Delete(r.Refs, i, i+1)
	case found:
		r.Refs[i] = Ref{Name: m.Name, Hash: m.New}
	case m.New != "":
		r.Refs = slices.Insert(r.Refs, i, Ref{Name: m.Name, Hash: m.New})
	}
	return r
}

func (r *Repository) find(name string) (int, bool) {
	return slices.BinarySearchFunc(r.Refs, name, func(x Ref, name string) int { return strings.Compare(x.Name, name) })
}

// fullHashRE is a hash of git's, SHA-1 or SHA-256.
var fullHashRE = Pattern(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// Validate reports why m cannot be kept. What git itself has against a name git says.
func (m RefMove) Validate() error {
	if !strings.HasPrefix(m.Name, "refs/") || len(m.Name) > MaxRefName || !utf8.ValidString(m.Name) ||
		strings.ContainsFunc(m.Name, func(r rune) bool { return r == ' ' || unicode.IsControl(r) }) {
		return Invalid("ref", "branch or tag name %s is not valid", Quote(m.Name)).
			Because("the full name must start with refs/, be UTF-8 without spaces, and be at most %d bytes", MaxRefName).WithHint("push it under another name")
	}
	for _, hash := range []string{m.Old, m.New} {
		if hash != "" && !fullHashRE().MatchString(hash) {
			return Invalid("ref", "%s cannot be updated", Quote(m.Name)).Because("a hash must be 40 or 64 lower-case hex digits")
		}
	}
	return nil
}

// Repository is an app's, nil if none was recorded: the app is not there, or is of
// a time when the state knew of no refs. It also accepts a ProjectName.Repository.
func (s *State) Repository(app AppName) *Repository {
	if p, _ := s.Project(UnitOfRepository(app).Project); p.Repository != nil {
		return &p.Repository.Repository
	}
	r, _ := radix.Get(s.repositories, app)
	return r
}

// PutRepository stores r and stamps its index.
func (d *Draft) PutRepository(r Repository) {
	r.Index = d.s.index
	radix.Set(&d.s.repositories, r.App, &r)
}

// The default and the limit of App.GitRetentionDays. At the default, 40 new branches a day stay below MaxRefs.
const (
	DefaultGitRetentionDays = 180
	MaxGitRetentionDays     = 3650
)

// GitRetention returns how long a branch may be idle before its deletion is announced. 0 means that the app keeps all
// branches, Git objects and LFS files.
func (a *App) GitRetention() time.Duration {
	days := DefaultGitRetentionDays
	if a.GitRetentionDays != nil {
		days = *a.GitRetentionDays
	}
	return time.Duration(days) * 24 * time.Hour
}

// CommitsInUse returns the commits that the releases, builds and deployments of an app and of its children name.
func (s *State) CommitsInUse(app AppName) map[string]bool {
	commits := map[string]bool{}
	names := []AppName{app}
	for _, child := range s.Children(app) {
		names = append(names, child.Name)
	}
	for _, name := range names {
		for r := range s.Releases(name) {
			commits[r.Commit] = true
		}
		for b := range s.Builds(name) {
			commits[b.Commit] = true
		}
	}
	if x := s.ActiveDeployment(app); x != nil && x.Push != nil {
		commits[x.Push.New] = true
	}
	delete(commits, "")
	return commits
}

// maxFolderBytes limits a folder's path. It allows twenty levels of long names.
const maxFolderBytes = 500

// ParseFolder returns the clean form of a folder within a source tree: "apps/api" for "./apps/api/", and "" for the
// root. It returns an Error of KindInvalid for a path that is absolute or leaves the tree.
func ParseFolder(text string) (string, error) {
	wrong := func(why string) (string, error) {
		return "", Invalid("folder", "app directory %s is not valid", Quote(text)).Because("%s", why).
			WithHint("use a path relative to the root of the source tree, such as apps/api")
	}
	switch {
	case path.IsAbs(text):
		return wrong("it is an absolute path")
	case len(text) > maxFolderBytes:
		return wrong("the path is too long")
	case !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == '\\' || r == utf8.RuneError }):
		return wrong("it contains a backslash or unprintable characters")
	}
	for part := range strings.SplitSeq(text, "/") {
		if part == ".." {
			return wrong("it must not contain ..")
		}
	}
	if text = path.Clean(text); text == "." {
		return "", nil
	}
	return text, nil
}
