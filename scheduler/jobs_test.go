package scheduler

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/store/command"
)

// jobSim is a sim with an app that has the job "tick". It commits with the store's own commands, because they are half
// of the promise that no due time runs twice.
type jobSim struct {
	*sim
	job   cluster.Job
	takes time.Duration // of each run
	// placed has every scheduled run that the state ever had, by due time.
	placed map[time.Time]cluster.AllocationID
}

func newJobSim(t tester, change func(*cluster.Job)) *jobSim {
	s := &jobSim{sim: newSim(t), takes: 10 * time.Second, placed: map[time.Time]cluster.AllocationID{},
		job: cluster.Job{Cron: "* * * * *", Timezone: "UTC", Concurrency: cluster.ConcurrencyForbid,
			MissedFires: cluster.MissedFiresOne, Timeout: 5 * time.Minute}}
	change(&s.job)
	s.change(func(d *cluster.Draft) {
		d.PutSettings(cluster.Settings{ID: "0123456789abcdef", FeatureLevel: cluster.FeatureLevel})
	})
	for _, name := range []string{"a", "b"} {
		s.node(name, "", func(n *cluster.Node) { n.FeatureLevel = cluster.FeatureLevel })
	}
	s.app("blog", nil)
	s.release()
	s.advance(10 * time.Second)
	return s
}

func (s *jobSim) release() cluster.DeploymentID {
	tick := process(100)
	tick.Job = new(s.job)
	return s.deployRelease("blog", fine, cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{
		"web": process(100), "tick": tick}})
}

func (s *jobSim) by() command.By { return command.By{Actor: "ada", At: s.now} }

// apply commits a command, and checks the promises about runs.
func (s *jobSim) apply(c command.Command) (err error) {
	s.t.Helper()
	s.state, _, err = command.Apply(s.state, s.state.Index()+1, c)
	for a := range s.state.Allocations() {
		if a.Run == nil || a.Run.By != "" {
			continue
		}
		if other, ok := s.placed[a.Run.Due]; ok && other != a.ID {
			s.t.Fatalf("%s and %s are both due at %s", other, a.ID, a.Run.Due)
		}
		s.placed[a.Run.Due] = a.ID
	}
	if n := len(s.state.ActiveRuns("blog", "tick")); n > s.job.MaxRuns() {
		s.t.Fatalf("%d runs overlap\n%s", n, s.dump())
	}
	return err
}

func (s *jobSim) must(c command.Command) {
	s.t.Helper()
	if err := s.apply(c); err != nil {
		s.t.Fatal(err)
	}
}

// advance lets agents and the scheduler work for d, in steps of 5 s.
func (s *jobSim) advance(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); {
		s.now = s.now.Add(5 * time.Second)
		for before := uint64(0); before != s.state.Index(); {
			before = s.state.Index()
			for _, a := range slices.Collect(s.state.Allocations()) {
				s.play(a)
			}
			s.acknowledge()
			s.last = Compute(s.input())
			s.must(command.ApplyPlan{By: s.by(), Plan: s.last})
		}
		if !s.last.Empty() {
			s.t.Fatalf("the store refuses a current plan: %+v\n%s", s.last, s.dump())
		}
	}
}

func (s *jobSim) play(a *cluster.Allocation) {
	o := a.Observed
	switch n, err := s.state.Node(a.Node); {
	case a.Run == nil:
		s.act(a)
		return
	case err != nil || n.State != cluster.NodeUp || !a.Live():
		return
	case a.Started() && s.now.Sub(o.StartedAt) >= s.takes:
		o.State, o.Result = cluster.AllocationStopped, cluster.RunSucceeded
	case a.Desired == cluster.DesiredStop:
		o.State, o.Result = cluster.AllocationStopped, cluster.RunStopped
	case !a.Started():
		o.State, o.StartedAt = cluster.AllocationHealthy, s.now
	}
	s.must(command.Observe{By: s.by(), Node: a.Node, Observations: []command.AllocationObservation{{ID: a.ID, Observation: o}}})
}

func (s *jobSim) blog() *cluster.App {
	app, _ := s.state.App("blog") // it is never removed
	return app
}

// wantHistory compares the results and then the active runs, each as "minute status".
func (s *jobSim) wantHistory(want string) {
	s.t.Helper()
	all := slices.Clone(s.blog().Jobs["tick"].Results)
	for _, a := range s.state.ActiveRuns("blog", "tick") {
		all = append(all, a.Result())
	}
	var got []string
	for _, r := range all {
		got = append(got, fmt.Sprint(r.Due.Minute(), " ", r.Status))
	}
	if text := strings.Join(got, ", "); text != want {
		s.t.Fatalf("history: %s\nwant:    %s\n%s", text, want, s.dump())
	}
}

func (s *jobSim) startByHand() error {
	node, err := PickJobNode(s.state, s.blog(), "tick")
	if err != nil {
		return err
	}
	return s.apply(command.StartRun{By: s.by(), App: "blog", Type: "tick", Release: s.blog().Current, Node: node,
		Number: s.blog().Jobs["tick"].Runs + 1})
}

func (s *jobSim) wantCode(err error, code string) {
	s.t.Helper()
	if e, ok := errors.AsType[*cluster.Error](err); !ok || e.Code != code {
		s.t.Fatalf("got %v, want the code %s", err, code)
	}
}

func TestConcurrencyPolicies(t *testing.T) {
	for policy, want := range map[cluster.Concurrency]string{
		cluster.ConcurrencyForbid:  "2 skipped, 3 skipped, 1 succeeded, 4 running",
		cluster.ConcurrencyQueue:   "1 succeeded, 2 skipped, 3 running",
		cluster.ConcurrencyAllow:   "1 succeeded, 2 running, 3 running, 4 running",
		cluster.ConcurrencyReplace: "1 stopped, 2 stopped, 3 stopped, 4 running",
	} {
		s := newJobSim(t, func(j *cluster.Job) { j.Concurrency = policy })
		s.takes = 150 * time.Second
		s.advance(4 * time.Minute)
		s.wantHistory(want)
	}
}

func TestMissedFires(t *testing.T) {
	for policy, want := range map[cluster.MissedFires]string{
		cluster.MissedFiresOne:  "10 skipped, 30 succeeded, 40 succeeded",
		cluster.MissedFiresSkip: "10 skipped, 30 skipped, 40 succeeded",
	} {
		s := newJobSim(t, func(j *cluster.Job) { j.Cron, j.MissedFires = "*/10 * * * *", policy })
		s.now = s.now.Add(36 * time.Minute)
		s.lead()
		s.advance(5 * time.Minute)
		s.wantHistory(want)
	}
}

func TestLostRunCountsUntilItsTimeoutAndIsNotRepeated(t *testing.T) {
	s := newJobSim(t, func(j *cluster.Job) { j.Timeout = time.Minute })
	s.advance(55 * time.Second)
	node := s.state.ActiveRuns("blog", "tick")[0].Node
	s.set(node, down)
	s.advance(200 * time.Second)
	s.wantHistory("2 skipped, 3 skipped, 1 unknown, 4 succeeded")
	s.set(node, up)
	s.advance(5 * time.Second)
	s.wantHistory("2 skipped, 3 skipped, 1 succeeded, 4 succeeded")
}

func TestRunFinishesThroughDeployAndDrain(t *testing.T) {
	s := newJobSim(t, func(j *cluster.Job) { j.Cron = "1 * * * *" })
	s.takes = 4 * time.Minute
	s.advance(time.Minute)
	s.set(s.state.ActiveRuns("blog", "tick")[0].Node, draining)
	id := s.release()
	s.advance(30 * time.Second)
	s.wantHistory("1 running")
	if s.deployment(id).State != cluster.DeploymentSucceeded {
		t.Fatalf("the run blocks the deployment\n%s", s.dump())
	}
	s.advance(4 * time.Minute)
	s.wantHistory("1 succeeded")
	if s.blog().Jobs["tick"].Results[0].Release != 1 {
		t.Error("the run changed its release")
	}
	if want := time.Date(2026, 1, 1, 1, 1, 0, 0, time.UTC); !s.last.Next.Equal(want) {
		t.Errorf("next pass at %s, want %s", s.last.Next, want)
	}
}

func TestStoppedJobResumesWithItsNextDueTime(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	s.advance(50 * time.Second)
	s.must(command.Stop{By: s.by(), App: "blog"})
	s.advance(3 * time.Minute)
	s.wantCode(s.startByHand(), "job_stopped")
	s.must(command.Stop{By: s.by(), App: "blog", Start: true})
	s.advance(70 * time.Second)
	s.wantHistory("1 stopped, 5 succeeded")
}

func TestNewJobOfAStoppedAppIsStopped(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	s.deploy("blog", fine, "web")
	s.advance(10 * time.Second)
	s.must(command.Stop{By: s.by(), App: "blog"})
	s.release()
	s.advance(2 * time.Minute)
	s.wantHistory("")
	if !s.blog().Stops("tick") {
		t.Error("tick is not stopped")
	}
}

func TestChildAppRunsJobsOnlyByHand(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	s.setApp("blog", func(a *cluster.App) { a.Child = &cluster.Child{Parent: "shop"} })
	s.advance(2 * time.Minute)
	if err := s.startByHand(); err != nil {
		t.Fatal(err)
	}
	s.wantCode(s.startByHand(), "job_running")
	s.wantCode(s.apply(command.Scale{By: s.by(), App: "blog", Quantities: formation{"tick": 1}}), "process_type")
	s.advance(2 * time.Minute)
	s.wantHistory("2 succeeded")
}

func TestJobWaitsForAnUpgradedNode(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	for _, id := range []cluster.NodeID{"a", "b"} {
		s.set(id, func(n *cluster.Node) { n.FeatureLevel = cluster.LevelDelivery - 1 })
	}
	s.advance(time.Minute)
	s.wantCode(s.startByHand(), "unplaceable")
	s.set("b", func(n *cluster.Node) { n.FeatureLevel = cluster.LevelDelivery })
	s.advance(5 * time.Second)
	s.wantHistory("1 running")
}

func TestRunsOfAJobWithAVolumeStayOnItsNodeAndNeverOverlap(t *testing.T) {
	s := newJobSim(t, func(j *cluster.Job) { j.Concurrency = cluster.ConcurrencyAllow })
	s.change(func(d *cluster.Draft) {
		d.PutVolume(cluster.Volume{ID: "v-1", App: "blog", Name: "data", Node: "a", Process: "tick", Path: "/data"})
	})
	s.takes = 90 * time.Second
	s.advance(2 * time.Minute)
	s.wantHistory("1 running")
	s.advance(30 * time.Second)
	s.wantHistory("1 succeeded, 2 running")
	if a := s.state.ActiveRuns("blog", "tick")[0]; a.Node != "a" || !a.Holds("v-1") {
		t.Errorf("the run is on %s with %v", a.Node, a.Mounts)
	}
}

func TestDestroyStopsRuns(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	s.takes = time.Hour
	s.advance(time.Minute)
	s.must(command.DestroyApp{By: s.by(), Name: "blog"})
	if p := Compute(s.input()); !slices.Contains(p.Stop, s.state.ActiveRuns("blog", "tick")[0].ID) || len(p.RemoveApps) > 0 {
		t.Errorf("plan: %+v", p)
	}
	s.advance(time.Minute)
	if _, err := s.state.App("blog"); err == nil {
		t.Errorf("the app remains\n%s", s.dump())
	}
}

func TestRestoredStateRepeatsNoDueTime(t *testing.T) {
	s := newJobSim(t, func(*cluster.Job) {})
	backup := s.state
	s.advance(2 * time.Minute)
	s.state = command.Restore(backup, "a")
	s.advance(time.Minute)
	s.wantHistory("3 succeeded")
}

// Plans of former leaders arrive late, clocks jump and nodes fail. apply checks that no due time runs twice.
func TestNoDueTimeRunsTwice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newJobSim(t, func(j *cluster.Job) {
			j.Concurrency = rapid.SampledFrom([]cluster.Concurrency{"forbid", "queue", "allow", "replace"}).Draw(t, "concurrency")
			j.MissedFires = rapid.SampledFrom([]cluster.MissedFires{"one", "skip"}).Draw(t, "missed")
		})
		seconds := func(low, high int) time.Duration {
			return time.Duration(rapid.IntRange(low, high).Draw(t, "s")) * time.Second
		}
		stale := []cluster.Plan{{}}
		t.Repeat(map[string]func(*rapid.T){
			"time passes": func(*rapid.T) { s.takes = seconds(1, 150); s.advance(seconds(1, 70)) },
			"leader dies with a plan": func(*rapid.T) {
				s.now = s.now.Add(seconds(-90, 400)) // the next one has another clock
				stale = append(stale, Compute(s.input()))
				s.lead()
			},
			"old plan commits": func(t *rapid.T) {
				s.must(command.ApplyPlan{By: s.by(), Plan: rapid.SampledFrom(stale).Draw(t, "plan")})
			},
			"node changes": func(t *rapid.T) {
				s.set(rapid.SampledFrom([]cluster.NodeID{"a", "b"}).Draw(t, "node"), func(n *cluster.Node) {
					n.State = rapid.SampledFrom([]cluster.NodeState{cluster.NodeUp, cluster.NodeDown}).Draw(t, "state")
				})
			},
			"stop or start": func(t *rapid.T) { s.must(command.Stop{By: s.by(), App: "blog", Start: rapid.Bool().Draw(t, "start")}) },
			"manual run":    func(*rapid.T) { _ = s.startByHand() }, // it may be refused
			"deploy": func(t *rapid.T) {
				if s.state.ActiveDeployment("blog") == nil {
					s.job.Timezone = rapid.SampledFrom([]string{"UTC", "Europe/Berlin"}).Draw(t, "zone")
					s.release()
				}
			},
		})
		s.checkRecovery()
	})
}

// checkRecovery heals the cluster, and checks that every due time runs again.
func (s *jobSim) checkRecovery() {
	s.set("a", up)
	s.set("b", up)
	s.must(command.Stop{By: s.by(), App: "blog", Start: true})
	s.takes, s.now = time.Second, s.now.Add(time.Hour)
	s.advance(90 * time.Second)
	before := len(s.placed)
	s.advance(2 * time.Minute)
	if n, kept := len(s.placed)-before, len(s.blog().Jobs["tick"].Results); n != 2 || kept > cluster.KeptJobResults {
		s.t.Fatalf("%d runs in 2 minutes, %d results\n%s", n, kept, s.dump())
	}
}

func TestAJobContinuesAfterAClockThatWasAheadIsCorrected(t *testing.T) {
	const lead = 5 * 24 * time.Hour
	s := newJobSim(t, func(*cluster.Job) {})
	s.now = s.now.Add(lead)
	s.advance(80 * time.Second)
	s.now = s.now.Add(-lead)
	s.lead()
	rewind, before := Compute(s.input()), len(s.placed)
	s.advance(2 * time.Minute)
	s.must(command.ApplyPlan{By: s.by(), Plan: rewind}) // a late copy must not repeat a run
	s.advance(time.Minute)
	if n := len(s.placed) - before; n != 3 {
		t.Errorf("%d runs in the 3 minutes after the correction\n%s", n, s.dump())
	}
}
