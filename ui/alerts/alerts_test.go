package alerts

import (
	"maps"
	"net/url"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui/web/webtest"
)

func TestLabelsAreReadAsTheyAreWritten(t *testing.T) {
	for _, want := range []map[string]string{{}, {"node": "h4"}, {"path": "/my disk of logs", "node": "h4", "zone": "a=b"}} {
		got := map[string]string{}
		if err := addLabels(got, cluster.LabelText(want)); err != nil || !maps.Equal(got, want) {
			t.Errorf("%v, %v, want %v", got, err, want)
		}
	}
	if err := addLabels(map[string]string{}, "h4 node=h5"); err == nil {
		t.Error("a word without a name was taken")
	}
}

// Parsed labels survive a round trip through their text.
func FuzzLabels(f *testing.F) {
	for _, text := range []string{"", "node=h4 path=/my disk", "a==b c", "=", "h4", "a=1 a=2"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		first, again := map[string]string{}, map[string]string{}
		if addLabels(first, text) != nil {
			return
		}
		if err := addLabels(again, cluster.LabelText(first)); err != nil || !maps.Equal(first, again) {
			t.Errorf("%q is %v, then %v (%v)", text, first, again, err)
		}
	})
}

func TestRuleFormsAreRead(t *testing.T) {
	for name, c := range map[string]struct {
		form  url.Values
		rule  cluster.AlertName
		want  api.SetAlertRule
		fails bool
	}{
		"all of it": {url.Values{"rule": {" busy "}, "query": {"up\r\n> 1 "}, "for": {"5m"}, "severity": {"info"},
			"summary": {"it is busy"}}, "busy",
			api.SetAlertRule{Query: "up\n> 1", For: 5 * time.Minute, Severity: "info", Summary: "it is busy"}, false},
		"the least": {url.Values{"rule": {"busy"}, "query": {"up"}}, "busy",
			api.SetAlertRule{Query: "up", Summary: "busy"}, false},
		"not a time":   {url.Values{"rule": {"busy"}, "query": {"up"}, "for": {"soon"}}, "busy", api.SetAlertRule{}, true},
		"just minutes": {url.Values{"rule": {"busy"}, "query": {"up"}, "for": {"5"}}, "busy", api.SetAlertRule{}, true},
	} {
		v := webtest.Post(c.form)
		rule, got, err := ruleOf(v)
		if (err != nil) != c.fails || rule != c.rule || err == nil && got != c.want {
			t.Errorf("%s: %s, %+v, %v", name, rule, got, err)
		}
	}
}

func TestPagesShowNotifiedTargets(t *testing.T) {
	a := &cluster.Alert{Notified: map[cluster.TargetName]cluster.NotificationKind{"ops": cluster.NotifyFiring}}
	ops, mail := api.AlertTargetInfo{AlertTarget: cluster.AlertTarget{Name: "ops"}},
		api.AlertTargetInfo{AlertTarget: cluster.AlertTarget{Name: "mail"}}
	for want, targets := range map[string][]api.AlertTargetInfo{"": nil, "Notified: ops.": {mail, ops},
		"No channel has been notified yet.": {mail}} {
		if got := notifiedTargets(a, targets); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
