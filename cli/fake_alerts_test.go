package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	alertnotify "paas/server/notify"
)

// fakeAlerts has one firing alert, one target that accepts test messages and one that fails.
type fakeAlerts struct {
	mu    sync.Mutex
	rules []cluster.AlertRule // guarded by mu
	quiet []cluster.Silence   // guarded by mu
}

func newFakeAlerts() *fakeAlerts { return &fakeAlerts{rules: cluster.DefaultAlertRules()} }

func (f *fakeAlerts) find(name cluster.AlertName) (*cluster.AlertRule, error) {
	i := slices.IndexFunc(f.rules, func(r cluster.AlertRule) bool { return r.Name == name })
	if i < 0 {
		return nil, cluster.NotFound("alert", "no alert rule %q", name).WithHint("list them with: paas alerts")
	}
	return &f.rules[i], nil
}

func (f *fakeAlerts) Alerts(context.Context) (*api.AlertList, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := &api.AlertList{Alerts: []cluster.Alert{{ID: "1", Rule: "node-down", Severity: cluster.SeverityCritical,
		Summary: "host h4 is not heard",
		Labels:  map[string]string{"node": "h4"}, Since: time.Now().Add(-90 * time.Second)}}, Silences: f.quiet}
	for _, r := range f.rules {
		out.Rules = append(out.Rules, api.AlertRuleInfo{AlertRule: r})
	}
	return out, nil
}

func (f *fakeAlerts) SetAlertRule(_ context.Context, name cluster.AlertName, in api.SetAlertRule) (*cluster.AlertRule, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := cluster.AlertRule{Name: name, Query: in.Query, For: in.For, Severity: in.Severity, Summary: in.Summary}
	if err := r.Validate(); err != nil {
		return nil, err
	}
	f.rules = append(f.rules, r)
	return &r, nil
}

func (f *fakeAlerts) CheckAlertRule(_ context.Context, name cluster.AlertName, in api.SetAlertRule) (*api.AlertCheck, error) {
	r := cluster.AlertRule{Name: name, Query: in.Query, For: in.For, Severity: in.Severity, Summary: in.Summary}
	out := &api.AlertCheck{Total: 1,
		Found: []api.FoundAlert{{Labels: map[string]string{"app": "blog"},
			Summary: r.Fill(map[string]string{"app": "blog"}, "120")}}}
	if strings.Contains(in.Query, "relase") {
		out = &api.AlertCheck{Unmeasured: []cluster.UnknownMetric{{Name: "paas_app_relase",
			Near: []string{cluster.MetricAppRelease}}}}
	}
	return out, r.Validate()
}

func (f *fakeAlerts) SwitchAlertRule(_ context.Context, name cluster.AlertName,
	in api.SwitchAlertRule) (*cluster.AlertRule, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r, err := f.find(name)
	if err != nil {
		return nil, err
	}
	r.Off = in.Off
	out := *r
	return &out, nil
}

func (f *fakeAlerts) RemoveAlertRule(_ context.Context, name cluster.AlertName) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, err := f.find(name)
	return err
}

func (f *fakeAlerts) SilenceAlerts(_ context.Context, name cluster.AlertName, in api.SilenceAlerts) (*cluster.Silence, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, err := f.find(name); err != nil {
		return nil, err
	}
	now := time.Now()
	s := cluster.Silence{Rule: name, Labels: in.Labels, Until: now.Add(in.For), By: "maria", Reason: in.Reason}
	if err := s.Validate(now); err != nil {
		return nil, err
	}
	f.quiet = nil
	if in.For > 0 {
		f.quiet = []cluster.Silence{s}
	}
	return &s, nil
}

func (f *fakeAlerts) AlertTargets(context.Context) ([]api.AlertTargetInfo, error) {
	return []api.AlertTargetInfo{{AlertTarget: cluster.AlertTarget{Name: "ops", Kind: cluster.TargetWebhook,
		Shown: "https://alerts.example.com", CreatedAt: time.Now()}}}, nil
}

func (f *fakeAlerts) SetAlertTarget(_ context.Context, name cluster.TargetName,
	in api.SetAlertTarget) (*api.SavedAlertTarget, error) {
	a := alertnotify.Access{URL: in.URL.Reveal(), To: in.To, From: cmp.Or(in.From, in.To), SMTP: in.SMTP, User: in.User,
		Password: in.Password.Reveal()}
	shown, err := a.Check(in.Kind)
	if err != nil {
		return nil, err
	}
	t := &api.SavedAlertTarget{AlertTarget: cluster.AlertTarget{Name: name, Kind: in.Kind, Shown: shown,
		Access: cluster.Secret{Key: "k", Box: []byte("b")}}, Key: "KEY"}
	if name == "ops" {
		t.Replaced = "slack, https://chat.example.com"
	}
	return t, t.Validate()
}

func (f *fakeAlerts) RemoveAlertTarget(_ context.Context, name cluster.TargetName) error {
	if name != "ops" {
		return cluster.NotFound("alert_target", "no alert target %q", name)
	}
	return nil
}

func (f *fakeAlerts) TestAlertTargets(_ context.Context, name cluster.TargetName) ([]api.TargetAnswer, error) {
	switch name {
	case "", "ops":
		return []api.TargetAnswer{{Target: "ops", Kind: cluster.TargetWebhook, OK: true, Answer: "200 OK",
			Took: 12 * time.Millisecond}}, nil
	case "mail":
		return []api.TargetAnswer{{Target: "mail", Kind: cluster.TargetEmail, Answer: "log in to the mail server: 535 no",
			Took: time.Second}}, nil
	}
	return nil, cluster.NotFound("alert_target", "no alert target %q", name)
}
