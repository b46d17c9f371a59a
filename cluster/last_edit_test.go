package cluster

import (
	"fmt"
	"testing"
	"time"
)

// floodEvents pushes all earlier events out of the audit log.
func floodEvents(s *State) *State {
	d := s.Draft(s.Index() + 1)
	for range KeptEvents {
		d.Event(time.Time{}, Event{Action: "user.login"})
	}
	return d.State()
}

func TestTheLastEditOutlastsItsEvent(t *testing.T) {
	for _, level := range []int{LevelStoredFacts - 1, LevelStoredFacts} {
		d := (&Snapshot{Settings: Settings{FeatureLevel: level}}).State().Draft(7)
		d.Event(time.Time{}, Event{Action: "config.set"})
		d = d.State().Draft(8)
		d.Event(time.Time{}, Event{Action: "run.ended"})
		if got := d.State().LastEdit(); got != 7 {
			t.Errorf("level %d: the last edit is %d, want 7", level, got)
		}
		if got := floodEvents(d.State()).Snapshot().State().LastEdit(); level == LevelStoredFacts && got != 7 {
			t.Errorf("without its event, the last edit is %d, want 7", got)
		}
	}
}

func TestTheNameOfADestroyedAppOutlastsItsEvents(t *testing.T) {
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	d := (&Snapshot{Settings: Settings{FeatureLevel: LevelStoredFacts}}).State().Draft(1)
	for i := range maxDestroyedApps + 1 {
		name := AppName(fmt.Sprint("app", i))
		d.PutApp(App{Name: name, CreatedAt: start.Add(time.Duration(i) * time.Second)})
		d.RemoveApp(name)
	}
	d.ClaimName("app2")
	now := start.Add(time.Hour)
	got := floodEvents(d.State()).Snapshot().State().LastNamedAt([]AppName{"app0", "app1", "app2"}, now)
	for name, want := range map[AppName]time.Time{"app0": now, "app1": start.Add(time.Second), "app2": now} {
		if !got[name].Equal(want) {
			t.Errorf("%s was named at %s, want %s", name, got[name], want)
		}
	}
}
