//go:build interop

package interop

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/observe/alerts"
	"paas/store/command"
)

func TestAlertmanagerGetsAlertsAgainAfterARestart(t *testing.T) {
	address, dir := heldport.Address(t), t.TempDir()
	config := fixture.AddFile(t, dir, "config.yml", "route: {receiver: none}\nreceivers: [{name: none}]\n")
	run := func() (stop func()) {
		stop = start(t, program(t, "usr/bin/prometheus-alertmanager", "--config.file="+config, "--storage.path="+dir,
			"--web.listen-address="+address, "--cluster.listen-address="), address)
		await.True(t, "Alertmanager is ready", func() bool { return get("http://"+address+"/-/ready", nil) })
		return stop
	}
	var active []struct {
		Labels map[string]string
		EndsAt time.Time
	}
	has := func(n int) bool { return get("http://"+address+"/api/v2/alerts", &active) && len(active) == n }

	p := controltest.New(t)
	alerter := alerts.New(p, nil, nil)
	var services api.Services
	alerter.Part().API(&services)
	controltest.Run(t, alerter.Part().Always...)
	target := api.SetAlertTarget{Kind: cluster.TargetAlertmanager, URL: cluster.Redacted("http://" + address)}
	if _, err := services.AlertTargets.SetAlertTarget(t.Context(), "prom", target); err != nil {
		t.Fatal(err)
	}
	notifyUntil := func(what string, after time.Duration, n int) {
		t.Helper()
		await.True(t, what, func() bool {
			alerter.Notify(t.Context(), time.Now().Add(after))
			return has(n)
		})
	}

	stop := run()
	down := cluster.Alert{ID: "0000000000000001", Rule: "node-down", Severity: cluster.SeverityCritical,
		Labels: map[string]string{"node": "h4"}, Summary: "h4 is down", Since: time.Now().Add(-time.Minute)}
	controltest.Propose(t, p, command.ChangeAlerts{By: control.Platform(), Begun: []cluster.Alert{down}})
	notifyUntil("the alert fires", 0, 1)
	if a := active[0]; a.Labels["alertname"] != "node-down" || time.Until(a.EndsAt) > 4*time.Minute {
		t.Errorf("got %+v", a)
	}
	await.True(t, "the delivery is recorded", func() bool {
		a, _ := p.Store.State().Alert(down.ID)
		return a.Notified["prom"] == cluster.NotifyFiring
	})
	stop()
	run()
	if !has(0) {
		t.Fatalf("Alertmanager has kept %+v", active)
	}
	notifyUntil("the alert is back after a minute", time.Minute, 1)
	controltest.Propose(t, p, command.ChangeAlerts{By: control.Platform(), Ended: []cluster.AlertID{down.ID}})
	notifyUntil("the alert is resolved", 0, 0)
}
