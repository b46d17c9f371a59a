package command

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// unaudited lists the commands that only the platform proposes. They record its observations, plans and internal data.
var unaudited = []Command{ApplyPlan{}, Observe{}, BeginCommand{}, PutFile{}, DeleteFile{}, AcquireLock{}, ReleaseLock{},
	NoteAlertsTold{}, EndRestart{}, ExpireBranches{}, RecordRestorePoint{}, RecordReviews{}, NoteDNSRecords{}, PlaceBuild{},
	MoveRollingUpgrade{}}

// Every random command that changes something leaves an event with the name of its author.
func TestEveryUserChangeIsAudited(t *testing.T) {
	platform := map[reflect.Type]bool{}
	for _, c := range unaudited {
		platform[reflect.TypeOf(c)] = true
	}
	rapid.Check(t, func(rt *rapid.T) {
		r := begin(t)
		g := &commands{t: rt, now: 10}
		for range rapid.IntRange(1, 60).Draw(rt, "commands") {
			c := g.draw()
			if s, ok := c.(RecordSource); ok && s.Paused == nil {
				_, _ = r.try(c) // the platform records what it has fetched
				continue
			}
			before, last := r.state, r.lastEvent()
			if _, err := r.try(c); err != nil || r.state == before || platform[reflect.TypeOf(c)] || keepsScale(before, c) ||
				keepsRefs(before, r.state, c) || preparesRelease(before, r.state, c) {
				continue
			}
			if e := r.lastEvent(); e.Index == last.Index || e.Actor != c.by().Actor {
				rt.Fatalf("%T %+v changed the state, and the newest event is %+v", c, c, e)
			}
		}
	})
}

// preparesRelease reports whether c updates the records of a service during an apply. The release that follows has the event.
func preparesRelease(s, after *cluster.State, c Command) bool {
	switch c := c.(type) {
	case JoinProject:
		return s.LookupApp(c.App) != nil && s.LookupApp(c.App).Project != nil
	case ArrangeService:
		return s.LookupApp(c.App).Current == 0 || keepsScale(s, Scale{App: c.App, Quantities: c.Quantities}) &&
			reflect.DeepEqual(slices.Collect(s.VolumesOf(c.App)), slices.Collect(after.VolumesOf(c.App)))
	}
	return false
}

// keepsRefs reports whether c moved no branch and no tag. The app may have got an empty repository.
func keepsRefs(before, after *cluster.State, c Command) bool {
	moves, ok := c.(MoveRefs)
	if !ok {
		return false
	}
	for _, m := range moves.Moves {
		if before.Repository(moves.App).Hash(m.Name) != after.Repository(moves.App).Hash(m.Name) {
			return false
		}
	}
	return true
}

// keepsScale reports whether c asks for the numbers of replicas that the app has by default.
func keepsScale(s *cluster.State, c Command) bool {
	scale, ok := c.(Scale)
	if !ok {
		return false
	}
	app, err := s.App(scale.App)
	for t, n := range scale.Quantities {
		if err != nil || app.Scaled(t) != n {
			return false
		}
	}
	return true
}
