package command

import (
	"fmt"

	"paas/cluster"
	"paas/cluster/format"
)

// minKeptReleases leaves the target of an automatic rollback.
const minKeptReleases = 2

// PruneReleases removes all but the newest Keep releases of each app, so that their images are deleted. The last ones that
// succeeded and those in use stay too, and so do the releases of databases.
type PruneReleases struct {
	By
	Keep int
}

func (c PruneReleases) apply(d *cluster.Draft) (Outcome, error) {
	if c.Keep < minKeptReleases {
		return Outcome{}, cluster.Invalid("release", "no release was deleted").
			Because("each app must keep at least %d, for a rollback", minKeptReleases).
			WithFix("for example", "paas nodes disk --free --keep-releases 5")
	}
	result := errUnchanged
	for app := range d.State().Apps() {
		if app.Service != nil {
			continue
		}
		if n := keepReleases(d, app.Name, c.Keep); n > 0 {
			result = nil
			c.event(d, cluster.Event{Action: "release.pruned", App: app.Name,
				Text: fmt.Sprintf("%s deleted to free disk space", format.Count(n, "old release"))})
		}
	}
	return Outcome{}, result
}
