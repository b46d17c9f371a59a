package projects_test

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

const tunedFile = `services:
  db: {x-paas: {managed: {kind: postgres, plan: 300M, settings: {jit: true, shared_buffers: 100M, random_page_cost: 1.1}}}}`

func wantSettings(h *servertest.Host, release cluster.ReleaseVersion, want string) {
	h.T.Helper()
	app, err := h.Client.App(h.T.Context(), "shop-db")
	h.Must(err)
	if fmt.Sprint(app.Service.AllSettings()) != want || app.Current != release {
		h.T.Errorf("%s has %v, want %s with %s", app.Current, app.Service.AllSettings(), release, want)
	}
}

func TestAFileChangesOnlyItsOwnDatabaseSettings(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(tunedFile)
		h.Must(servertest.ErrorOf(h.Client.ScaleService(t.Context(), "shop-db", api.ScaleService{Settings: map[string]string{"work_mem": "8MB"}})))
		h.WantNoChanges(tunedFile)
		servertest.WantText(t, h.WantExportMatches(), "work_mem: 8MB")
		h.WantPlan(strings.Replace(tunedFile, "jit", "fsync", 1), "fsync")
		h.WantPlan(strings.Replace(tunedFile, "300M", "tiny", 1), "too large for plan tiny")

		file := strings.Replace(tunedFile, "jit: true, ", "", 1)
		h.WantPlan(file, "jit: on → default")
		h.Apply(file)
		wantSettings(h, 1, "map[random_page_cost:1.1 shared_buffers:100MB work_mem:8MB]")
		h.Apply(strings.NewReplacer("300M", "tiny", "100M", "40M").Replace(file))
		wantSettings(h, 2, "map[random_page_cost:1.1 shared_buffers:40MB work_mem:8MB]")
	})
}

func TestTheCPUOfADatabaseOutlastsAnApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(tunedFile)
		h.Change(h.Client.AdjustProcess(t.Context(), "shop-db", "postgres", api.AdjustProcess{CPUMilli: 500}))
		h.WantNoChanges(tunedFile)
		h.Apply(strings.Replace(tunedFile, "300M", "400M", 1))
		for name, p := range h.CurrentRelease("shop-db").Processes {
			if p.CPUMilli != 500 || p.MemoryBytes != 400<<20 {
				t.Errorf("%s has %s", name, p.Summary())
			}
		}
		h.Change(h.Client.AdjustProcess(t.Context(), "shop-db", "postgres", api.AdjustProcess{CPUMilli: cluster.Off}))
		if p := h.CurrentRelease("shop-db").Processes["postgres"]; p.CPUReserved || p.CPUMilli != cluster.DefaultCPUMilli {
			t.Errorf("without a reservation, it has %s", p.Summary())
		}
	})
}

func TestASettingWithWhichTheDatabaseCrashesIsReverted(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(tunedFile)
		h.Agent.Mu.Lock()
		h.Agent.Crashing = []string{"shop-db v2"}
		h.Agent.Mu.Unlock()
		if h.ApplySteps(h.Translate(strings.Replace(tunedFile, "100M", "150M", 1)), 1000) == nil {
			t.Error("the apply succeeded")
		}
		wantSettings(h, 1, "map[jit:on random_page_cost:1.1 shared_buffers:100MB]")
		h.Await("the database is healthy", func() bool {
			db, err := h.Client.App(t.Context(), "shop-db")
			return err == nil && db.Status() == api.AppIsHealthy
		})
	})
}

func TestALaterCacheModePointsToTheEvictionSetting(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply("services: {db: {x-paas: {managed: {kind: valkey}}}}")
		h.WantPlan("services: {db: {x-paas: {managed: {kind: valkey, cache: true}}}}", "maxmemory-policy=allkeys-lru")
	})
}

func TestAFileReservesCPUForADatabase(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		file := func(cores string) string {
			return "services:\n  db: {x-paas: {managed: {kind: postgres, plan: tiny}}, deploy: {resources: {reservations: {cpus: " + cores + "}}}}"
		}
		apply := func(file, plan string, want int64) {
			t.Helper()
			h.WantPlan(file, plan)
			h.Apply(file)
			h.WantNoChanges(file)
			if p := h.CurrentRelease("shop-db").Processes["postgres"]; p.CPUReserved != (want > 0) || want > 0 && p.CPUMilli != want {
				t.Errorf("after %q, it has %s", plan, p.Summary())
			}
		}
		apply(file("0.5"), "cpu 0.5", 500)
		servertest.WantText(t, h.WantExportMatches(), `cpus: "0.5"`)
		apply(file("1"), "0.5 → 1", 1000)
		apply("services:\n  db: {x-paas: {cpu: 2, managed: {kind: postgres, plan: tiny}}}", "1 → 2", 2000)
		h.WantPlan(file("64"), "no node has room")
		apply(file("0"), "2 → none", 0)
	})
}
