package main

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

// Alerts lists the built-in rules, an operator's rule, and one alert if a host is down.
func (m *fakeCluster) Alerts(context.Context) (*api.AlertList, error) {
	list := &api.AlertList{Alerts: m.alerts(),
		Silences: []cluster.Silence{{Rule: "disk-full", Labels: map[string]string{"node": m.nodes[0].Name},
			Until: m.now.Add(2 * time.Hour), By: "maria@example.com", Reason: "it gets new disks"}}}
	for _, r := range cluster.DefaultAlertRules() {
		r.Off = r.Name == "backup-age"
		list.Rules = append(list.Rules, api.AlertRuleInfo{AlertRule: r})
	}
	list.Rules = append(list.Rules,
		api.AlertRuleInfo{Own: true,
			AlertRule: cluster.AlertRule{Name: "queue-of-a-partner-is-longer-than-agreed", Query: "orders_waiting > 100",
				For: 5 * time.Minute, Severity: cluster.SeverityWarning, Summary: "{{value}} orders wait"}})
	return list, nil
}

func (m *fakeCluster) alerts() []cluster.Alert {
	if len(m.nodes) <= 4 {
		return nil
	}
	return []cluster.Alert{{ID: "0000000000000001", Rule: "node-down", Severity: cluster.SeverityCritical,
		Summary: "host " + m.nodes[4].Name + " is not heard", Labels: map[string]string{"node": m.nodes[4].Name},
		Since: m.now.Add(-14 * time.Minute),
		Told:  map[cluster.TargetName]cluster.AlertNews{"ops": cluster.NewsBegun}}}
}

// CheckAlertRule has matches for rules about hosts, and no data for metrics about orders.
func (m *fakeCluster) CheckAlertRule(_ context.Context, name cluster.AlertName, in api.SetAlertRule) (*api.AlertCheck, error) {
	switch name {
	case "node-down":
		return &api.AlertCheck{Total: 1,
			Found: []api.FoundAlert{{Labels: map[string]string{"node": "ams-1"}, Summary: "host ams-1 is not heard"}}}, nil
	case "queue-of-a-partner-is-longer-than-agreed":
		return &api.AlertCheck{Unmeasured: []cluster.UnknownMetric{{Name: "orders_waiting",
			Near: []string{"orders_wait_seconds"}}}}, nil
	}
	return &api.AlertCheck{}, nil
}

func (m *fakeCluster) AlertTargets(context.Context) ([]api.AlertTargetInfo, error) {
	if len(m.apps) == 0 {
		return nil, nil
	}
	return []api.AlertTargetInfo{{AlertTarget: cluster.AlertTarget{Name: "ops", Kind: cluster.TargetWebhook,
		Shown: "https://alerts.example.com", CreatedAt: m.now.Add(-50 * time.Hour), CreatedBy: "ci"}},
		{AlertTarget: cluster.AlertTarget{Name: "mail", Kind: cluster.TargetEmail,
			Shown: "operations.of.the.whole.company@partner.example.com", CreatedAt: m.now.Add(-5 * time.Hour), CreatedBy: "ci"},
			Problem: "log in to the mail server: 535 no"}}, nil
}

// Drains returns a working drain, a failing one, and a cluster-wide one.
func (m *fakeCluster) Drains(context.Context) ([]api.DrainInfo, error) {
	if len(m.apps) == 0 {
		return nil, nil
	}
	drain := func(name cluster.DrainName, app cluster.AppName, address string) cluster.Drain {
		return cluster.Drain{Name: name, App: app, Address: address, CreatedAt: m.now, CreatedBy: "ci"}
	}
	return []api.DrainInfo{{Drain: drain("loki", "", "loki+https://loki.example.com:443"),
		DrainState: api.DrainState{Sent: 1_482_911}},
		{Drain: drain("shop-syslog", "shop", "syslog+tls://logs.example.com:6514"),
			DrainState: api.DrainState{Sent: 90_211, Waiting: 412, Lost: 12, Failing: true,
				Error: "connect to logs.example.com:6514: connection refused", ErrorAt: m.now.Add(-2 * time.Minute)}},
		{Drain: drain("shop-https", "shop",
			"https://a-very-long-name-of-a-log-server.eu-central.partner.example.com:443"),
			DrainState: api.DrainState{Sent: 12}}}, nil
}

// AddDrain returns a drain with a signing key, as HTTPS drains have.
func (m *fakeCluster) AddDrain(_ context.Context, in api.AddDrain) (*api.NewDrain, error) {
	return &api.NewDrain{Drain: cluster.Drain{Name: "logs", App: in.App, Address: "https://logs.example.com"},
		Key: "a-key-that-is-shown-once"}, nil
}

// TestAlertTargets reaches one of two.
func (m *fakeCluster) TestAlertTargets(context.Context, cluster.TargetName) ([]api.TargetAnswer, error) {
	return []api.TargetAnswer{{Target: "ops", Kind: cluster.TargetWebhook, OK: true, Answer: "200 OK",
		Took: 12 * time.Millisecond},
		{Target: "mail", Kind: cluster.TargetEmail, Answer: "log in to the mail server: 535 no", Took: time.Second}}, nil
}
