package compose

import (
	"cmp"
	"slices"

	"paas/api"
	"paas/cluster"
)

// Deployed is what a translation needs to know about the cluster. The zero value is an empty cluster.
type Deployed struct {
	Apps []api.AppInfo
	// Level is the feature level of the oldest server; 0 means that of this version.
	Level int
	// Offers are the directories that nodes offer for volumes.
	Offers []string
}

func (d Deployed) level() int { return cmp.Or(d.Level, cluster.FeatureLevel) }

func (d Deployed) members(name cluster.ProjectName) []api.AppInfo {
	return slices.DeleteFunc(slices.Clone(d.Apps), func(a api.AppInfo) bool {
		return a.Project == nil || a.Project.Name != name || a.Destroying
	})
}

// revision returns the revision of the rules that apply to a project.
func (d Deployed) revision(name cluster.ProjectName) int {
	members := d.members(name)
	if len(members) == 0 {
		return cluster.NewestRevision(d.level())
	}
	revision := 0
	for _, a := range members {
		revision = max(revision, a.Project.Revision)
	}
	return min(revision, cluster.NewestRevision(cluster.FeatureLevel))
}

const legacyReason = "the project follows the rules of an earlier version of paas"

func (l *loader) follows(r cluster.ComposeRule) bool { return r.AppliesTo(l.Project.Revision) }

func (l *loader) supports(f cluster.ComposeFeature) bool { return l.Deployed.level() >= int(f) }

// differs refuses a key that would not do what it does in Docker Compose. A project that has been running with the
// difference gets a note instead.
func (s *service) differs(key, hint, format string, args ...any) {
	s.differsWithFixes(key, cluster.TextOnly(hint), format, args...)
}

func (s *service) differsWithFixes(key string, fixes cluster.Fixes, format string, args ...any) {
	if !s.follows(cluster.ComposeStrictKeys) {
		s.noteWithFixes(key, fixes, format, args...)
	} else {
		s.refuseWithFixes(key, fixes, format, args...)
	}
}
