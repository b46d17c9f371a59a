package apitest

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

func (f *Fake) SearchOutput(ctx context.Context, q logline.Search, _ func(mesh.LogLine) error) error {
	return f.record(ctx, "SearchOutput", q.Apps, q.Grep)
}

func (f *Fake) Metrics(ctx context.Context, q api.MetricsQuery) ([]api.Series, error) {
	return []api.Series{}, f.record(ctx, "Metrics", q.Query)
}

func (f *Fake) Usage(ctx context.Context, app cluster.AppName) (*api.Usage, error) {
	d, err := f.read(ctx, "Usage", app)
	if app != "" {
		d.Usage.Apps = filter(d.Usage.Apps, func(u api.AppUsage) bool { return u.App == app })
		d.Usage.Replicas = filter(d.Usage.Replicas, func(u api.ReplicaUsageNow) bool { return u.App == app })
	}
	return &d.Usage, err
}

func (f *Fake) Drains(ctx context.Context) ([]api.DrainInfo, error) {
	d, err := f.read(ctx, "Drains")
	return d.Drains, err
}

// AddDrain names the drain after its app and protocol.
func (f *Fake) AddDrain(ctx context.Context, in api.AddDrain) (*api.NewDrain, error) {
	var added api.NewDrain
	return &added, f.write(ctx, call{"AddDrain", in.URL.Reveal()}, func(d *Data) error {
		target := cluster.DrainTarget{URL: in.URL.Reveal()}
		end, err := target.End()
		if err != nil {
			return err
		}
		name := strings.TrimPrefix(string(in.App)+"-"+string(end.Protocol), "-")
		added.Drain = cluster.Drain{Name: cluster.DrainName(name), App: in.App, Sources: in.Sources,
			Address: target.Address(), CreatedAt: d.Now, CreatedBy: actor(ctx)}
		if end.Protocol == cluster.DrainNDJSON {
			added.Key = d.DrainKey
		}
		d.Drains = append(d.Drains, api.DrainInfo{Drain: added.Drain, DrainState: d.DrainState})
		return nil
	})
}

func (f *Fake) TestDrain(ctx context.Context, name cluster.DrainName) (*api.DrainTest, error) {
	result := &api.DrainTest{Name: name, Answer: "HTTP 200 OK", Took: 12 * time.Millisecond}
	return result, f.record(ctx, "TestDrain", name)
}

func (f *Fake) RemoveDrain(ctx context.Context, name cluster.DrainName) error {
	return f.write(ctx, call{"RemoveDrain", name}, func(d *Data) error {
		return remove(&d.Drains, func(x api.DrainInfo) bool { return x.Name == name },
			cluster.NotFound("drain", "no drain %s", name).WithHint("list them with: paas drains"))
	})
}

func (d *Data) rule(name cluster.AlertName) (*api.AlertRuleInfo, error) {
	return find(d.Alerts.Rules, func(r api.AlertRuleInfo) bool { return r.Name == name },
		cluster.NotFound("alert", "no alert rule %q", name).WithHint("list them with: paas alerts"))
}

func (f *Fake) Alerts(ctx context.Context) (*api.AlertList, error) {
	d, err := f.read(ctx, "Alerts")
	return &d.Alerts, err
}

func (f *Fake) SetAlertRule(ctx context.Context, name cluster.AlertName,
	in api.SetAlertRule) (*cluster.AlertRule, error) {
	rule := cluster.AlertRule{Name: name, Query: in.Query, For: in.For, Severity: in.Severity, Summary: in.Summary}
	return &rule, cmp.Or(f.record(ctx, "SetAlertRule", name, in.Query), f.refuse(rule.Validate()))
}

func (f *Fake) SwitchAlertRule(ctx context.Context, name cluster.AlertName,
	in api.SwitchAlertRule) (*cluster.AlertRule, error) {
	var rule cluster.AlertRule
	return &rule, f.write(ctx, call{"SwitchAlertRule", name, in.Off}, func(d *Data) error {
		r, err := d.rule(name)
		r.Off = in.Off
		rule = r.AlertRule
		return err
	})
}

// SilenceAlerts replaces all silences. It uses the real clock, because clients compare the end with theirs.
func (f *Fake) SilenceAlerts(ctx context.Context, name cluster.AlertName,
	in api.SilenceAlerts) (*cluster.Silence, error) {
	now := time.Now()
	s := cluster.Silence{Rule: name, Labels: in.Labels, Until: now.Add(in.For), By: actor(ctx), Reason: in.Reason}
	return &s, f.write(ctx, call{"SilenceAlerts", name, in.For}, func(d *Data) error {
		d.Alerts.Silences = nil
		if in.For > 0 {
			d.Alerts.Silences = []cluster.Silence{s}
		}
		_, err := d.rule(name)
		if err != nil {
			return err
		}
		return s.Validate(now)
	})
}

func (f *Fake) AlertTargets(ctx context.Context) ([]api.AlertTargetInfo, error) {
	d, err := f.read(ctx, "AlertTargets")
	return d.AlertTargets, err
}

func (f *Fake) SetAlertTarget(ctx context.Context, name cluster.TargetName,
	in api.SetAlertTarget) (*api.SavedAlertTarget, error) {
	return &api.SavedAlertTarget{AlertTarget: cluster.AlertTarget{Name: name, Kind: in.Kind}},
		f.record(ctx, "SetAlertTarget", name, in.URL.Reveal())
}

// TestAlertTargets returns the entry of Data.TargetTests with this name, or those of Data.AlertTargets.
func (f *Fake) TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]api.TargetAnswer, error) {
	d, err := f.read(ctx, "TestAlertTargets", name)
	return filter(d.TargetTests, func(a api.TargetAnswer) bool {
		listed := slices.ContainsFunc(d.AlertTargets, func(t api.AlertTargetInfo) bool { return t.Name == a.Target })
		return a.Target == name || name == "" && listed
	}), err
}
