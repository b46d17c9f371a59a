//go:build slow

package gitops_test

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// shareAndRead changes shared variables, and returns what the command prints.
func shareAndRead(h *servertest.Host, words ...string) (printed string) {
	h.T.Helper()
	h.Must(h.Client.ChangeProjectConfig(h.T.Context(), "shop", servertest.Assignments(words...)))
	h.Must(servertest.ErrorOf(h.Client.WatchProjectConfig(h.T.Context(), "shop", func(p api.Progress) { printed += p.Text + "\n" })))
	return printed
}

func TestASharedVariableNamesTheServicesThatKeepItsOldValue(t *testing.T) {
	t.Parallel()
	f, ctx := followProjectWithKey(t), t.Context()
	pause := func(paused bool) {
		f.Must(servertest.ErrorOf(f.Client.UpdateProjectSource(ctx, "shop", api.SourceUpdate{Paused: paused})))
	}
	held := forgetest.Files{"compose.yaml": strings.Replace(fileWithKey("old")["compose.yaml"], servertest.CommittedDatabase, "", 1)}
	for i, c := range []struct {
		block  func()
		advice string
	}{
		{func() { f.Push(held, cluster.CommitHeld) }, "paas projects approve shop"},
		{func() { f.Push(forgetest.Files{"compose.yaml": "services: [\n"}, cluster.CommitFailed) }, "has failed"},
		{func() { pause(true) }, "paas source resume -p shop"},
	} {
		c.block()
		key := fmt.Sprint("rotated-key-", i)
		printed := shareAndRead(f.Host, "API_KEY="+key)
		keys, err := f.Client.ProjectConfig(ctx, "shop")
		f.Must(err)
		for _, text := range []string{printed, fmt.Sprint(keys)} {
			servertest.WantText(t, text, "the old value of API_KEY stays in shop-web, shop-worker,", c.advice)
		}
		if strings.Contains(printed, "all apps") {
			t.Error(printed)
		}
		pause(false)
		f.Push(fileWithKey(key), cluster.CommitDeployed)
		f.WantConfig("shop-worker", "STRIPE="+key)
		if keys, err := f.Client.ProjectConfig(ctx, "shop"); err != nil || strings.Contains(fmt.Sprint(keys), "old value") {
			t.Errorf("after the next commit: %v, %v", keys, err)
		}
	}
	if printed := shareAndRead(f.Host, "API_KEY=another-key"); strings.Contains(printed, "old value") {
		t.Error(printed)
	}
}

func TestACommittedCommandShowsNoSharedVariable(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	f.Must(f.Share("shop", "SLACK_WEBHOOK=marker", "PIN=42", "TAG=1.25"))
	f.Push(forgetest.Files{"compose.yaml": servertest.CommittedFile + servertest.CommittedDatabase +
		`  notify: {image: "a:${TAG}", command: "ok ${SLACK_WEBHOOK} --pin=${PIN}"}`}, cluster.CommitDeployed)
	r := f.CurrentRelease("shop-notify")
	servertest.WantText(t, fmt.Sprint(r.Prebuilt, r.Processes[cluster.ProcessMain].Command), "a:1.25", "ok ${paas.SLACK_WEBHOOK} --pin=${paas.PIN}")
	f.WantConfig("shop-notify", "SLACK_WEBHOOK=marker", "PIN=42")
}
