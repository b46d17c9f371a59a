//go:build slow

package model

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
	"paas/project/compose"
	"paas/server/servertest"
)

// Three servers take several times as long as one, so they are for tests of leader changes and moves.
const oneServer, threeServers = 1, 3

// newModel returns a cluster with the apps blog and staging, the database db, and the project shop. It is for tests that
// use the model's helpers in a sequence of their own.
func newModel(t *testing.T, servers int) *model {
	size := modelCluster{servers: servers}
	if servers == oneServer {
		size.memoryBytes = roomyNode
	}
	m := startModel(t, size)
	if err := errors.Join(m.create("blog"), m.create("staging"), m.link("blog", 0), m.apply(0, 0), m.settle(), m.createUsers("db"),
		m.scheduleBackups("blog", 1), m.scheduleBackups("shop-web", 1)); err != nil {
		t.Fatal(err)
	}
	return m
}

// modelServices returns the services of the project. The first number chooses a volume, and the second an image.
func modelServices(a, b int) []string {
	return []string{
		fmt.Sprintf(`web: {image: "web:%d", ports: ["3000"], depends_on: [db], volumes: ["%s:/data"],
    environment: {GENERATED_KEY: $SERVICE_PASSWORD_KEY, DB_HOST: $SERVICE_DATABASE_HOST_DB}}`, b%2, servertest.Pick([]string{"data", "other", "data"}, a)),
		`store: {image: "store:1", volumes: ["rows:/rows"], command: "ok $SERVICE_PASSWORD_STORE",
    environment: {GENERATED_PASSWORD: $SERVICE_PASSWORD_STORE}}`,
		`db: {image: "valkey/valkey", x-paas: {managed: {plan: tiny}}}`,
	}
}

func (m *model) apply(a, b int) error { return m.applyServices(modelServices(a, b), decline) }

func (m *model) applyServices(services []string, answer consent) error {
	return m.applyProject(&compose.Result{Project: m.leader().Translate("services:\n  " + strings.Join(services, "\n  "))}, answer)
}

// applyWithUpdates applies a file that always has web:1.0.0. It must keep what updates have made of that.
func (m *model) applyWithUpdates(a, _ int) error {
	services := modelServices(a, 0)
	services[0] = strings.Replace(services[0], `"web:0"`, `"web:1.0.0", pull_policy: always, x-paas: {updates: patch}`, 1)
	before := m.imageStatus("shop-web").Image
	if err := m.applyServices(services, m.confirm); err != nil {
		return err
	}
	want := "web:1.0.0"
	if v, _ := cluster.ParseImageVersion(before); len(v.Numbers) == 3 && v.Numbers[2]%2 == 0 {
		want = before
	}
	if s := m.imageStatus("shop-web"); s.Image != want || s.Policy != cluster.UpdatesPatch {
		return fmt.Errorf("the service has %s with the policy %s, want %s with patch", s.Image, s.Policy, want)
	}
	return servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Schedule: closedWindow}))
}
