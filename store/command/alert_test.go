package command

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

func alertRule(name cluster.AlertName) cluster.AlertRule {
	return cluster.AlertRule{Name: name, Query: "up == 0", For: time.Minute, Severity: cluster.SeverityWarning, Summary: "{{node}} is busy"}
}

func alertTarget(name cluster.TargetName) cluster.AlertTarget {
	return cluster.AlertTarget{Name: name, Kind: cluster.TargetSlack, Shown: "https://chat.example.com", Access: sealed("url")}
}

func alert(id cluster.AlertID, rule cluster.AlertName, node string) cluster.Alert {
	return cluster.Alert{ID: id, Rule: rule, Labels: map[string]string{"node": node}, Severity: cluster.SeverityWarning,
		Summary: node + " is busy", Since: epoch}
}

func (g *commands) drawAlert() Command {
	rule := pick[cluster.AlertName](g.t, "rule", "busy", "node-down", "1bad")
	id := pick[cluster.AlertID](g.t, "alert", "1", "2", "3")
	target := pick[cluster.TargetName](g.t, "target", "chat", "mail")
	switch rapid.IntRange(0, 9).Draw(g.t, "alerts") {
	case 0:
		return SetAlertRule{By: g.by(), Rule: alertRule(rule)}
	case 1:
		return SwitchAlertRule{By: g.by(), Name: rule, Off: rapid.Bool().Draw(g.t, "off")}
	case 2:
		return RemoveAlertRule{By: g.by(), Name: rule}
	case 3:
		return SetAlertTarget{By: g.by(), Target: alertTarget(target)}
	case 4:
		return RemoveAlertTarget{By: g.by(), Name: target}
	case 5:
		return SilenceAlerts{By: g.by(),
			Silence: cluster.Silence{Rule: rule, Until: by(g.now + rapid.IntRange(-1, 30).Draw(g.t, "until")).At}}
	case 6:
		return NoteBackup{By: g.by()}
	case 7:
		return NoteAlertsTold{By: g.by(), Target: target, Begun: []cluster.AlertID{id},
			Ended: []cluster.AlertID{pick[cluster.AlertID](g.t, "ended", "1", "2", "3")}}
	}
	return ChangeAlerts{By: g.by(), Begun: []cluster.Alert{alert(id, rule, "h1")},
		Ended: []cluster.AlertID{pick[cluster.AlertID](g.t, "ended", "1", "2", "3")}}
}

func count(s *cluster.State) (firing, ended int) {
	for a := range s.Alerts() {
		if a.Firing() {
			firing++
		} else {
			ended++
		}
	}
	return firing, ended
}

func TestAlertRules(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand())
	rule := func(name cluster.AlertName) *cluster.AlertRule {
		t.Helper()
		got, err := r.state.AlertRule(name)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	for name, change := range map[string]func(*cluster.AlertRule){
		"a name": func(x *cluster.AlertRule) { x.Name = "Busy Host" }, "no query": func(x *cluster.AlertRule) { x.Query = " " },
		"a severity": func(x *cluster.AlertRule) { x.Severity = "bad" }, "a time": func(x *cluster.AlertRule) { x.For = -1 },
		"two lines": func(x *cluster.AlertRule) { x.Summary = "a\nb" },
	} {
		bad := alertRule("busy")
		change(&bad)
		if _, err := (SetAlertRule{By: by(1), Rule: bad}).apply(r.state.Draft(9)); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%s: %v, want it refused", name, err)
		}
	}
	r.refuse(SetAlertRule{By: by(1), Rule: alertRule(cluster.AlertNoMetrics)}, cluster.KindConflict, "alert")
	r.refuse(SwitchAlertRule{By: by(1), Name: "busy", Off: true}, cluster.KindNotFound, "alert")
	r.refuse(RemoveAlertRule{By: by(1), Name: "node-down"}, cluster.KindConflict, "alert")

	builtIn := rule("node-down").Query
	r.must(SwitchAlertRule{By: by(1), Name: "node-down", Off: true})
	if got := rule("node-down"); !got.Off || got.Query != builtIn {
		t.Errorf("turned off: %+v", got)
	}
	r.same(SwitchAlertRule{By: by(1), Name: "node-down", Off: true})
	r.must(SwitchAlertRule{By: by(1), Name: "node-down"})
	if _, own := r.state.OwnAlertRule("node-down"); own || rule("node-down").Off {
		t.Error("a default rule that is on again is not as the product brings it")
	}
	r.must(SetAlertRule{By: by(1), Rule: alertRule("node-down")})
	if rule("node-down").Query != "up == 0" {
		t.Error("an operator's rule does not take the place of a default one")
	}
	r.same(SetAlertRule{By: by(1), Rule: alertRule("node-down")})
	r.must(RemoveAlertRule{By: by(1), Name: "node-down"})
	if rule("node-down").Query != builtIn {
		t.Error("the default rule is not back")
	}
}

// TestAlertsAreKeptUntilAllTargetsAreNotified follows one alert with two targets.
func TestAlertsAreKeptUntilAllTargetsAreNotified(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand(), SetAlertTarget{By: by(1), Target: alertTarget("chat")},
		SetAlertTarget{By: by(1), Target: alertTarget("mail")})
	r.must(ChangeAlerts{By: by(2), Begun: []cluster.Alert{alert("1", "node-down", "h1")}})
	r.same(ChangeAlerts{By: by(3), Begun: []cluster.Alert{alert("2", "node-down", "h1")}}) // it fires already
	r.must(NoteAlertsTold{By: by(3), Target: "chat", Begun: []cluster.AlertID{"1"}})
	r.same(NoteAlertsTold{By: by(3), Target: "chat", Begun: []cluster.AlertID{"1"}})
	r.must(ChangeAlerts{By: by(4), Ended: []cluster.AlertID{"1"}})
	r.same(ChangeAlerts{By: by(4), Ended: []cluster.AlertID{"1"}})
	r.must(ChangeAlerts{By: by(5), Begun: []cluster.Alert{alert("2", "node-down", "h1")}})
	if firing, ended := count(r.state); firing != 1 || ended != 1 {
		t.Fatalf("%d fire, %d ended, want the old one to wait beside the new one", firing, ended)
	}
	r.must(NoteAlertsTold{By: by(6), Target: "chat", Ended: []cluster.AlertID{"1"}})
	if _, ended := count(r.state); ended != 1 {
		t.Error("mail will never know that it was")
	}
	r.must(RemoveAlertTarget{By: by(7), Name: "mail"})
	if firing, ended := count(r.state); firing != 1 || ended != 0 {
		t.Errorf("%d fire, %d ended, want the one that all know to be gone", firing, ended)
	}
	r.same(NoteAlertsTold{By: by(8), Target: "mail", Begun: []cluster.AlertID{"2"}})
}

func TestSilences(t *testing.T) {
	r := newReplica(t)
	target := alertTarget("chat")
	r.must(bootstrapCommand(), SetAlertTarget{By: by(1), Target: target})
	silence := func(second, until int, labels map[string]string) SilenceAlerts {
		return SilenceAlerts{By: by(second), Silence: cluster.Silence{Rule: "node-down", Labels: labels, Until: by(until).At}}
	}
	r.refuse(SilenceAlerts{By: by(1), Silence: cluster.Silence{Rule: "busy"}}, cluster.KindNotFound, "alert")
	r.refuse(silence(1, 9, map[string]string{"a-b": "c"}), cluster.KindInvalid, "label")
	r.must(silence(1, 60, map[string]string{"node": "h1"}))
	one, other := alert("1", "node-down", "h1"), alert("2", "node-down", "h2")
	r.must(ChangeAlerts{By: by(2), Begun: []cluster.Alert{one, other}})
	owes := func(a *cluster.Alert, second int) cluster.NotificationKind {
		return r.state.PendingNotification(a, &target, by(second).At)
	}
	if owes(&one, 3) != cluster.NotifyNone || owes(&other, 3) != cluster.NotifyFiring || owes(&one, 61) != cluster.NotifyFiring {
		t.Error("the silence is not about h1 for a minute")
	}
	r.must(ChangeAlerts{By: by(4), Ended: []cluster.AlertID{"1", "2"}})
	if _, ok := r.state.Alert("1"); ok {
		t.Error("what began and ended in silence is kept")
	}
	if a, ok := r.state.Alert("2"); !ok || owes(a, 5) != cluster.NotifyResolved {
		t.Error("what ended before it could be told is lost")
	}
	r.must(silence(5, 5, map[string]string{"node": "h1"}))
	for x := range r.state.Silences() {
		t.Errorf("silence %+v has not ended", x)
	}
}

func TestNoteBackup(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand(), NoteBackup{By: by(5)})
	r.same(NoteBackup{By: by(4)})
	if !r.state.Settings().BackedUpAt.Equal(by(5).At) {
		t.Errorf("backed up at %v", r.state.Settings().BackedUpAt)
	}
}
