package command

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/scheduler"
)

// watchers simulates successive leaders, and two targets that sometimes fail. A new leader knows only the state.
type watchers struct {
	t       *rapid.T
	state   *cluster.State
	now     time.Time
	history map[string][]bool // newest first, by node: whether it is down
	begun   map[cluster.AlertID]int
	ended   map[cluster.AlertID]int
	told    map[cluster.TargetName]map[cluster.AlertID][]cluster.NotificationKind
}

func (w *watchers) apply(c Command) {
	d := w.state.Draft(w.state.Index() + 1)
	if _, err := c.apply(d); err == nil {
		w.state = d.State()
	}
}

// look is one pass of a leader: it finds alerts and notifies the targets that respond.
func (w *watchers) look(answers func(cluster.TargetName) bool) {
	w.now = w.now.Add(scheduler.AlertStep)
	rule, err := w.state.AlertRule("node-down")
	if err != nil {
		w.t.Fatal(err)
	}
	f := scheduler.Finding{Rule: *rule, Step: scheduler.AlertStep}
	for node, held := range w.history {
		f.Measured = make([]bool, len(held))
		for i := range held {
			f.Measured[i] = true
		}
		f.Series = append(f.Series, scheduler.Condition{Labels: map[string]string{"node": node}, Held: held})
	}
	var fire []*cluster.Alert
	for a := range w.state.Alerts() {
		if a.Firing() {
			fire = append(fire, a)
		}
	}
	begun, ended := scheduler.Alerts(fire, w.state.AlertRules(), []scheduler.Finding{f}, w.now)
	for _, a := range begun {
		w.begun[a.ID]++
	}
	for _, id := range ended {
		w.ended[id]++
	}
	w.apply(ChangeAlerts{By: By{Actor: "alerts", At: w.now}, Begun: begun, Ended: ended})
	for _, n := range scheduler.PendingNotifications(w.state, w.now) {
		if !answers(n.Target.Name) {
			continue
		}
		note := NoteAlertsTold{By: By{Actor: "alerts", At: w.now}, Target: n.Target.Name}
		for _, a := range n.Begun {
			note.Begun = append(note.Begun, a.ID)
			w.hear(n.Target.Name, a.ID, cluster.NotifyFiring)
		}
		for _, a := range n.Ended {
			note.Ended = append(note.Ended, a.ID)
			w.hear(n.Target.Name, a.ID, cluster.NotifyResolved)
		}
		w.apply(note)
	}
}

func (w *watchers) hear(target cluster.TargetName, id cluster.AlertID, news cluster.NotificationKind) {
	w.told[target][id] = append(w.told[target][id], news)
}

// TestEachAlertIsSentOnce lets hosts come and go, targets fail and leaders change in any
// order: every target hears once of each alert's end, and before that at most once that it
// began.
func TestEachAlertIsSentOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &watchers{t: t, state: &cluster.State{}, now: epoch,
			history: map[string][]bool{"h1": make([]bool, 12), "h2": make([]bool, 12)},
			begun:   map[cluster.AlertID]int{}, ended: map[cluster.AlertID]int{},
			told: map[cluster.TargetName]map[cluster.AlertID][]cluster.NotificationKind{"chat": {}, "mail": {}}}
		w.apply(bootstrapCommand())
		for name := range w.told {
			w.apply(SetAlertTarget{By: by(0), Target: alertTarget(name)})
		}
		down := map[string]bool{}
		step := func(calm bool) {
			for _, node := range []string{"h1", "h2"} {
				if calm {
					down[node] = false
				} else if rapid.IntRange(0, 4).Draw(t, "turn") == 0 {
					down[node] = !down[node]
				}
				w.history[node] = append([]bool{down[node]}, w.history[node][:11]...)
			}
			if !calm && rapid.IntRange(0, 5).Draw(t, "leader") == 0 {
				w.state = w.state.Snapshot().State()
			}
			w.look(func(cluster.TargetName) bool { return calm || rapid.IntRange(0, 2).Draw(t, "answer") > 0 })
		}
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			step(false)
		}
		for range 12 {
			step(true)
		}
		for a := range w.state.Alerts() {
			t.Errorf("%+v is kept", a)
		}
		for id, n := range w.begun {
			if n != 1 || w.ended[id] != 1 {
				t.Errorf("alert %s began %d times and ended %d times", id, n, w.ended[id])
			}
			for target, heard := range w.told {
				news := heard[id]
				once := len(news) == 1 && news[0] == cluster.NotifyResolved
				both := len(news) == 2 && news[0] == cluster.NotifyFiring && news[1] == cluster.NotifyResolved
				if !once && !both {
					t.Errorf("%s heard of alert %s: %v", target, id, news)
				}
			}
		}
	})
}
