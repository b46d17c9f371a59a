package main

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
)

// addAlerts adds the built-in rules, an operator's rule, a silence, and an alert for each node that is down.
func (m *fakeCluster) addAlerts() {
	d := m.Data
	d.Alerts.Silences = []cluster.Silence{{Rule: "disk-full", Labels: map[string]string{"node": d.Nodes[0].Name},
		Until: m.now.Add(2 * time.Hour), By: "maria@example.com", Reason: "replacing disks"}}
	for _, r := range cluster.DefaultAlertRules() {
		r.Off = r.Name == "backup-age"
		d.Alerts.Rules = append(d.Alerts.Rules, api.AlertRuleInfo{AlertRule: r})
	}
	d.Alerts.Rules = append(d.Alerts.Rules, api.AlertRuleInfo{Own: true,
		AlertRule: cluster.AlertRule{Name: "queue-of-a-partner-is-longer-than-agreed", Query: "orders_waiting > 100",
			For: 5 * time.Minute, Severity: cluster.SeverityWarning, Summary: "{{value}} orders wait"}})
	for _, n := range d.Nodes {
		if n.State != cluster.NodeDown {
			continue
		}
		a := cluster.Alert{ID: "0000000000000001", Rule: "node-down", Severity: cluster.SeverityCritical,
			Summary: "node " + n.Name + " is down", Labels: map[string]string{"node": n.Name}, Since: n.StateAt,
			Notified: map[cluster.TargetName]cluster.NotificationKind{"ops": cluster.NotifyFiring}}
		d.Alerts.Alerts = append(d.Alerts.Alerts, a)
		d.Events = append(d.Events, cluster.Event{Index: uint64(len(d.Events) + 1), At: m.now, Actor: "alerts",
			Action: "alert.fires", Target: string(a.Rule), Text: a.Summary})
	}
}

// addTargetsAndDrains adds two alert targets and three drains. One of each fails.
func (m *fakeCluster) addTargetsAndDrains() {
	const problem = "log in to the mail server: 535 no"
	m.Data.AlertTargets = []api.AlertTargetInfo{
		{AlertTarget: cluster.AlertTarget{Name: "ops", Kind: cluster.TargetWebhook, Shown: "https://alerts.example.com",
			CreatedAt: m.now.Add(-50 * time.Hour), CreatedBy: "ci"}},
		{AlertTarget: cluster.AlertTarget{Name: "mail", Kind: cluster.TargetEmail,
			Shown: "operations.of.the.whole.company@partner.example.com", CreatedAt: m.now.Add(-5 * time.Hour),
			CreatedBy: "ci"}, Problem: problem}}
	m.Data.TargetTests = []api.TargetAnswer{
		{Target: "ops", Kind: cluster.TargetWebhook, OK: true, Response: "200 OK", Took: 12 * time.Millisecond},
		{Target: "mail", Kind: cluster.TargetEmail, Response: problem, Took: time.Second}}
	drain := func(name cluster.DrainName, app cluster.AppName, address string) cluster.Drain {
		return cluster.Drain{Name: name, App: app, Address: address, CreatedAt: m.now, CreatedBy: "ci"}
	}
	m.Data.DrainKey = "a-key-that-is-shown-once"
	m.Data.Drains = []api.DrainInfo{
		{Drain: drain("loki", "", "loki+https://loki.example.com:443"), DrainState: api.DrainState{Sent: 1_482_911}},
		{Drain: drain("shop-syslog", "shop", "syslog+tls://logs.example.com:6514"),
			DrainState: api.DrainState{Sent: 90_211, Waiting: 412, Lost: 12, Failing: true,
				Error: "connect to logs.example.com:6514: connection refused", ErrorAt: m.now.Add(-2 * time.Minute)}},
		{Drain: drain("shop-https", "shop",
			"https://a-very-long-name-of-a-log-server.eu-central.partner.example.com:443"),
			DrainState: api.DrainState{Sent: 12}}}
}

// CheckAlertRule has matches for rules about hosts, and no data for metrics about orders.
func (m *fakeCluster) CheckAlertRule(_ context.Context, name cluster.AlertName,
	_ api.SetAlertRule) (*api.AlertCheck, error) {
	switch name {
	case "node-down":
		return &api.AlertCheck{Total: 1,
			Found: []api.FoundAlert{{Labels: map[string]string{"node": "ams-1"}, Summary: "node ams-1 is down"}}}, nil
	case "queue-of-a-partner-is-longer-than-agreed":
		return &api.AlertCheck{UnknownMetrics: []metric.UnknownMetric{{Name: "orders_waiting",
			Near: []string{"orders_wait_seconds"}}}}, nil
	}
	return &api.AlertCheck{}, nil
}
