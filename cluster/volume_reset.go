package cluster

import "time"

// The actions with which the platform records that a volume got older data without a user's request.
const (
	ActionVolumeRefilled = "restore.refilled"
	ActionVolumeReset    = "volume.reset"
)

// ResetsVolume reports whether e has one of those actions. Its target is then the volume's name.
func (e *Event) ResetsVolume() bool {
	return e.Action == ActionVolumeRefilled || e.Action == ActionVolumeReset
}

// VolumeResets returns App.VolumeResets of the apps that have any. Below LevelStoredFacts, it knows only the resets
// whose events are still kept. The caller must not change the result.
func (s *State) VolumeResets() map[AppName]map[VolumeName]time.Time {
	all := map[AppName]map[VolumeName]time.Time{}
	if !s.Supports(LevelStoredFacts) {
		for e := range s.EventsSince(0) {
			if e.ResetsVolume() {
				all[e.App] = CloneConfig(all[e.App])
				all[e.App][VolumeName(e.Target)] = e.At
			}
		}
		return all
	}
	for app := range s.Apps() {
		if len(app.VolumeResets) > 0 {
			all[app.Name] = app.VolumeResets
		}
	}
	return all
}
