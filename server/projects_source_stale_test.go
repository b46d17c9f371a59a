package server

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

// shareAndRead changes shared variables, and returns what the command prints.
func (h *host) shareAndRead(words ...string) (printed string) {
	h.t.Helper()
	h.must(h.client.ChangeProjectConfig(h.t.Context(), "shop", assignments(words...)))
	h.must(errorOf(h.client.WatchProjectConfig(h.t.Context(), "shop", func(p api.Progress) { printed += p.Text + "\n" })))
	return printed
}

func TestASharedVariableNamesTheServicesThatKeepItsOldValue(t *testing.T) {
	t.Parallel()
	f, ctx := followProjectWithKey(t), t.Context()
	pause := func(paused bool) {
		f.must(errorOf(f.client.UpdateProjectSource(ctx, "shop", api.SourceUpdate{Paused: paused})))
	}
	held := forgetest.Files{"compose.yaml": strings.Replace(fileWithKey("old")["compose.yaml"], committedDatabase, "", 1)}
	for i, c := range []struct {
		block  func()
		advice string
	}{
		{func() { f.push(held, cluster.CommitHeld) }, "paas projects approve shop"},
		{func() { f.push(forgetest.Files{"compose.yaml": "services: [\n"}, cluster.CommitFailed) }, "has failed"},
		{func() { pause(true) }, "paas source resume -p shop"},
	} {
		c.block()
		key := fmt.Sprint("rotated-key-", i)
		printed := f.shareAndRead("API_KEY=" + key)
		keys, err := f.client.ProjectConfig(ctx, "shop")
		f.must(err)
		for _, text := range []string{printed, fmt.Sprint(keys)} {
			contains(t, text, "the old value of API_KEY stays in shop-web, shop-worker,", c.advice)
		}
		if strings.Contains(printed, "all apps") {
			t.Error(printed)
		}
		pause(false)
		f.push(fileWithKey(key), cluster.CommitDeployed)
		f.wantConfig("shop-worker", "STRIPE="+key)
		if keys, err := f.client.ProjectConfig(ctx, "shop"); err != nil || strings.Contains(fmt.Sprint(keys), "old value") {
			t.Errorf("after the next commit: %v, %v", keys, err)
		}
	}
	if printed := f.shareAndRead("API_KEY=another-key"); strings.Contains(printed, "old value") {
		t.Error(printed)
	}
}
