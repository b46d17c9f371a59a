package command

import (
	"time"

	"paas/cluster"
)

// noteReset stores the reset that e reports, if any, and forgets those of volumes that the app no longer has.
func noteReset(d *cluster.Draft, e *cluster.Event) {
	s := d.State()
	found := s.LookupApp(e.App)
	if !e.ResetsVolume() || found == nil || !s.Supports(cluster.LevelStoredFacts) {
		return
	}
	app := *found
	app.VolumeResets = map[cluster.VolumeName]time.Time{}
	for v := range s.VolumesOf(app.Name) {
		if at, ok := found.VolumeResets[v.Name]; ok {
			app.VolumeResets[v.Name] = at
		}
	}
	app.VolumeResets[cluster.VolumeName(e.Target)] = e.At
	d.PutApp(app)
}

// migrateResets stores the resets that older versions have recorded only as events.
func migrateResets(d *cluster.Draft) {
	for e := range d.State().EventsSince(0) {
		noteReset(d, e)
	}
}
