package cluster

import (
	"bytes"
	"slices"

	"paas/cluster/radix"
	"paas/cluster/urlpath"
)

// maxExceptions limits TrafficRules.Except, because routers scan it for requests.
const maxExceptions = 50

// RequiresSignIn reports whether visitors must sign in. t may be nil.
func (t *TrafficRules) RequiresSignIn() bool { return t != nil && t.SignIn }

// Excepts reports whether a path needs no sign-in. The path is percent-encoded, as the app receives it.
func (t *TrafficRules) Excepts(path string) bool {
	below := func(prefix string) bool { return urlpath.HasPrefix(path, prefix) }
	return slices.ContainsFunc(t.Except, below) && !urlpath.Ambiguous(path)
}

// ParseExceptions checks the paths of TrafficRules.Except. The result is sorted and has no duplicates.
func ParseExceptions(paths []string) ([]string, error) {
	if len(paths) > maxExceptions {
		return nil, Invalid("except", "there are too many exceptions").Because("%d paths exceed the limit of %d", len(paths), maxExceptions)
	}
	for _, path := range paths {
		if err := urlpath.ValidatePrefix(path); err != nil {
			return nil, Invalid("except", "the exception is not valid").Because("%v", err)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(paths))), nil
}

func (t *TrafficRules) validateSignIn() error {
	if _, err := ParseExceptions(t.Except); err != nil || t.SignIn || len(t.Except) == 0 {
		return err
	}
	return Invalid("except", "the exception %s would have no effect", t.Except[0]).Because("sign-in is not turned on").
		WithFix("turn it on too (in a file, with sign_in = true)", "paas traffic set --sign-in --except %s", t.Except[0])
}

// RouteSignIn is all that a router needs to admit an app's visitors without asking a server. It is immutable.
type RouteSignIn struct {
	// Dashboard is the URL at which visitors sign in.
	Dashboard string `json:"dashboard"`
	// Key signs the codes and cookies of this app alone.
	Key []byte `json:"key"`
	// Sessions are the dashboard sessions that may visit the app, sorted.
	Sessions []TokenID `json:"sessions,omitempty"`
}

// Same reports whether a and b are both nil or equal.
func (a *RouteSignIn) Same(b *RouteSignIn) bool {
	return a == b || a != nil && b != nil && a.Dashboard == b.Dashboard && bytes.Equal(a.Key, b.Key) && slices.Equal(a.Sessions, b.Sessions)
}

// MayVisit reports whether t is a browser session with a role in a, or in the app that a is a child of. A session that
// was opened with a limited token, such as a CI job's, must not appear to an app as the token's user.
func (s *State) MayVisit(t *Token, a *App) bool {
	root := s.RootOf(a)
	if root == nil || !t.Session || t.Once || !t.Whole() {
		return false
	}
	u, found := radix.Get(s.users, t.User)
	return t.User == "" || found && max(u.In(a.Name), s.RoleOf(u, root)) >= RoleVisitor
}

// AccountsChanged reports whether a user, a token or a project, which has roles, was written.
func (d Diff) AccountsChanged() bool {
	return d.Old.users != d.New.users || d.Old.tokens != d.New.tokens || d.ProjectsChanged()
}
