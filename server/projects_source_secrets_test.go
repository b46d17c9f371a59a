package server

import (
	"fmt"
	"testing"

	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

func TestACommittedCommandShowsNoSharedVariable(t *testing.T) {
	t.Parallel()
	f := followProject(newHostWithDatabases(t))
	f.must(f.share("shop", "SLACK_WEBHOOK=marker", "PIN=42", "TAG=1.25"))
	f.push(forgetest.Files{"compose.yaml": committedFile + committedDatabase +
		`  notify: {image: "a:${TAG}", command: "ok ${SLACK_WEBHOOK} --pin=${PIN}"}`}, cluster.CommitDeployed)
	r := f.currentRelease("shop-notify")
	contains(t, fmt.Sprint(r.Prebuilt, r.Processes[cluster.ProcessMain].Command), "a:1.25", "ok ${paas.SLACK_WEBHOOK} --pin=${paas.PIN}")
	f.wantConfig("shop-notify", "SLACK_WEBHOOK=marker", "PIN=42")
}
