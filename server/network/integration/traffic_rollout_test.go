package integration

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAnAllowlistAppliesDuringTheFirstDeployment(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		p := h.Translate(`services: {web: {image: "web:1", command: boot gate, ports: ["80"], x-paas: {traffic: {allow: [192.0.2.1]}}}}`)
		done := make(chan error, 1)
		go func() { done <- h.ApplySteps(p, 9) }()
		servertest.PassTime(5 * time.Second)
		st := h.Server.Store.State()
		if rules := st.RoutesOf("shop-web", st.Coverage()).Routes[0].Traffic; rules == nil || rules.Admits(netip.MustParseAddr("192.0.2.2")) {
			t.Errorf("the rules are %v", rules)
		}
		h.Agent.OpenGate("gate")
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestNewTrafficRulesWaitForAllRouters(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(`services: {web: {image: "web:1", ports: ["80"]}}`)
		old := cluster.Node{ID: "000000000000000a", Name: "edge", Zone: "a", Router: true, FeatureLevel: cluster.LevelRouting - 1}
		if _, err := h.Server.Store.Propose(t.Context(), command.RegisterNode{By: control.Platform(), Node: old}); err != nil {
			t.Fatal(err)
		}
		servertest.WantKind(t, servertest.ErrorOf(h.Client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{Timeout: new("5m")})), cluster.KindConflict, "upgrade")
		h.WantPlan(`services: {web: {image: "web:1", ports: ["80"], x-paas: {traffic: {max_body: 1M}}}}`, "the router on edge")
		if _, err := h.Client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{Rate: new("5/s")}); err != nil {
			t.Errorf("a rule that the router knows: %v", err)
		}
	})
}

func TestAComposeFileSetsTimeoutsAndHeaders(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(`services: {web: {image: "web:1", ports: ["80"], volumes: ["data:/data"],
  x-paas: {traffic: {timeout: 5m, idle_timeout: 10m, max_body: 1.5M, max_connections: 9, headers: ["A: b, c"]}}}}`)
		h.WantExportMatches()
		info, err := h.Client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{Timeout: new("2m")})
		if err != nil {
			t.Fatal(err)
		}
		if got := info.String(); got != "timeout 2m; idle-timeout 10m; max-body 1536K; max-connections 9; header A: b, c" {
			t.Errorf("the rules are %q", got)
		}
		if !strings.Contains(strings.Join(info.Notes, "\n"), "a deployment waits only 30s") {
			t.Errorf("no warning about draining: %q", info.Notes)
		}
	})
}
