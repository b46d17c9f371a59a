//go:build e2e && faults

package e2e

import (
	"slices"
	"testing"

	"paas/api"
)

func TestFaultADatabaseOnAnOfferedDiskOfAnAgent(t *testing.T) {
	f := newFleet(t, plan{kind: "offer", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	agent := f.agents()[0]
	disk := agent.home + "/big"
	agent.shell(`mkdir "$1" && "$3" nodes offer "$1" --data "$2"`, disk, agent.data(), agent.program)
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny", "--disk", disk)
	f.sql("db", "create table t as select 7 as n")
	agent.shell(`test -e "$1"/paas-volumes/*/17/docker/PG_VERSION`, disk)

	var usage api.DiskUsage
	f.into(&usage, f.home, "nodes", "disk", agent.name)
	if !slices.ContainsFunc(usage.Apps, func(u api.AppDiskUse) bool { return u.App == "db" && u.VolumeBytes > 10<<20 }) ||
		!slices.ContainsFunc(usage.Uses, func(u api.DiskUse) bool { return u.Kind == "Docker images" && u.Bytes > 0 }) || usage.Problem != "" {
		t.Errorf("the agent has %+v", usage)
	}

	f.must(f.home, "volumes", "move", "postgres-17", "--disk", "default", "-a", "db")
	f.equal("right after a move", f.sql("db", "select n from t"), "7")
}
