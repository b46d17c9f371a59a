//go:build slow

package hints

import (
	"testing"
	"time"

	"paas/cluster"
	"paas/server/servertest"
)

// playingDatabases returns a cluster whose databases replicate and take logins.
func playingDatabases(t *testing.T) *servertest.Host {
	h := servertest.MakeHost(t, nil)
	h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}, Replicates: true}
	h.Agent.Disk.Dump = "rows"
	return servertest.GrowGroup(t, h, 1)[0]
}

// withThreeNodes has db with a synchronous standby on node-2, and room for it on node-3.
func withThreeNodes(w *world) {
	w.Adopt("node-2")
	w.Adopt("node-3")
	servertest.PassTime(5 * time.Second)
	w.must("paas databases create postgres db --version 18 --plan tiny --node node-1", "paas databases standby db on --sync --node node-2")
}

func withThreeNodesAnd(lines ...string) func(*world) {
	return func(w *world) {
		withThreeNodes(w)
		w.must(lines...)
	}
}

func TestHintsAboutStandbys(t *testing.T) {
	onThird := shows("paas volumes -a db", "node-3")
	runRows(t, []row{
		{name: "draining the node of a standby", host: playingDatabases, given: withThreeNodes, run: "paas nodes drain node-2 --watch",
			follow: []string{"those with a volume:\n"}, answer: "postgres-18-standby", resolved: onThird},
		{name: "a former standby's data on a cordoned node", host: playingDatabases, given: withThreeNodesAnd("paas databases standby db off", "paas nodes cordon node-2"),
			run: "paas databases standby db on", says: []string{"node-2, which takes no new replicas"}, omits: []string{"plan"},
			answer: "postgres-18-standby"},
		{name: "a standby on a cordoned node", run: "paas databases standby db on --node node-3",
			host: playingDatabases, given: withThreeNodesAnd("paas databases standby db off", "paas nodes cordon node-3", "paas volumes destroy postgres-18-standby -a db --yes"),
			omits: []string{"plan"}, resolved: shows("paas nodes", "cordoned")},
		{name: "a database on a cordoned node", host: playingDatabases, given: withThreeNodesAnd("paas nodes cordon node-3"),
			run: "paas databases create valkey kv --plan tiny --node node-3", omits: []string{"smaller"}, resolved: shows("paas nodes", "cordoned")},
	})
}

func TestHintsAboutDataThatDoesNotFit(t *testing.T) {
	large := func(w *world) {
		w.must("paas databases create valkey db --plan small", "paas databases backup db")
		w.Agent.Programs.With(func() { w.Agent.Programs.DataBytes = 300 << 20 })
	}
	runRows(t, []row{
		{name: "a restore into a small plan", host: playingDatabases, given: large, run: "paas databases restore db copy --plan tiny",
			says: []string{"copy keeps running out of memory", "tiny"}, omits: []string{"password"},
			resolved: shows("paas databases rotate copy", "has a new password")},
	})
}
