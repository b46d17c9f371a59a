package compose

import (
	"slices"

	"paas/api"
	"paas/cluster"
)

// currentRevision is the cluster.ProjectMember.Revision of new projects. Revision 0 ignores override files,
// COMPOSE_FILE, COMPOSE_PROFILES and the routes of labels, publishes more ports, and only notes some differences.
// Revision 1 corrects neither known images nor the URLs of templates.
const currentRevision = cluster.RevisionCorrections

// Deployed is what a translation needs to know about the cluster. The zero value is an empty cluster.
type Deployed struct {
	Apps []api.AppInfo
	// NoRevisions is set if a server is too old to store the revision of a project.
	NoRevisions bool
	// NoCorrections is set if a server is too old to translate the files of cluster.RevisionCorrections.
	NoCorrections bool
}

func (d Deployed) members(name cluster.ProjectName) []api.AppInfo {
	return slices.DeleteFunc(slices.Clone(d.Apps), func(a api.AppInfo) bool {
		return a.Project == nil || a.Project.Name != name || a.Destroying
	})
}

// revision returns the revision of the rules that apply to a project.
func (d Deployed) revision(name cluster.ProjectName) int {
	members := d.members(name)
	if len(members) == 0 && !d.NoRevisions {
		if d.NoCorrections {
			return cluster.RevisionCorrections - 1
		}
		return currentRevision
	}
	revision := 0
	for _, a := range members {
		revision = max(revision, a.Project.Revision)
	}
	return min(revision, currentRevision)
}

const legacyReason = "the project follows the rules of an earlier version of paas"

func (l *loader) legacy() bool { return l.Project.Revision == 0 }

func (l *loader) corrects() bool { return l.Project.Revision >= cluster.RevisionCorrections }

// differs refuses a key that would not do what it does in Docker Compose. A project that has been running with the
// difference gets a note instead.
func (s *service) differs(key, hint, format string, args ...any) {
	if s.legacy() {
		s.note(key, hint, format, args...)
	} else {
		s.refuse(key, hint, format, args...)
	}
}
