package scheduler

import (
	"fmt"
	"testing"
	"time"

	"paas/cluster"
)

// checkDowntime compares the prediction for blog's web process with the rollout that follows.
func (s *sim) checkDowntime(before *cluster.State) {
	why, least := Downtime(before, s.state, "blog", "web"), 1
	for range 100 {
		s.tick(time.Second)
		healthy := 0
		for a := range s.state.ReplicasOf("blog") {
			if a.Desired == cluster.DesiredRun && a.Observed.State == cluster.AllocationHealthy {
				healthy++
			}
		}
		least = min(least, healthy)
	}
	if (why != "") != (least == 0) {
		s.t.Fatalf("the prediction is %q, but at least %d replicas ran\n%s", why, least, s.dump())
	}
}

func TestDowntimePredictsTheRollout(t *testing.T) {
	for _, setup := range []string{"one", "two", "volume", "new volume", "moved volume"} {
		for i := range 4 {
			spare, next := i%2, process(100)
			next.StopFirst = i >= 2
			t.Run(fmt.Sprintf("%s/spare=%d/stop first=%t", setup, spare, next.StopFirst), func(t *testing.T) {
				n, typ := 1, cluster.ProcessWeb
				if setup == "two" {
					n = 2
				}
				s := full(t, n)
				s.set("n1", memory(int64(n+spare)*100))
				if setup == "volume" || setup == "moved volume" {
					s.volume("blog", "data", "web")
					s.settle()
				}
				before := s.state
				if setup == "new volume" {
					s.volume("blog", "data", "web")
				} else if setup == "moved volume" {
					typ = cluster.ProcessMain
					s.scale("blog", typ, 1)
					s.attach("blog", "data", typ)
				}
				id := s.deployRelease("blog", fine, cluster.Release{Rollout: cluster.Rollout{Surge: 2},
					Processes: map[cluster.ProcessType]cluster.Process{typ: next}})
				s.checkDowntime(before)
				if s.deployment(id).State != cluster.DeploymentSucceeded {
					t.Errorf("the rollout has not succeeded\n%s", s.dump())
				}
			})
		}
	}
}

func TestAStandbyPreventsDowntimeWhileItsNodeIsUp(t *testing.T) {
	for _, state := range []func(*cluster.Node){up, down} {
		s, db := full(t, 1), &cluster.Service{Kind: "web", Version: "1"}
		s.volume("blog", db.Volume(), "web")
		s.settle()
		s.node("n2", "b")
		s.setApp("blog", func(app *cluster.App) { app.Service, app.Pair = db, &cluster.Pair{} })
		s.scale("blog", db.Standby(), 1)
		s.change(func(d *cluster.Draft) {
			d.PutVolume(cluster.Volume{ID: "vol-b", App: "blog", Name: db.StandbyVolume(), Node: "n2", Process: db.Standby(), Path: "/data"})
		})
		s.set("n2", state)
		s.deploy("blog", fine, "web", db.Standby())
		if why := Downtime(s.state, s.state, "blog", db.Standby()); why != "" {
			t.Errorf("replacing the standby causes downtime, because %s", why)
		}
		s.checkDowntime(s.state)
	}
}
