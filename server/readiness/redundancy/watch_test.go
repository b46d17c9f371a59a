package redundancy

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// fixture is a watched cluster of 3 servers in one zone, each with room for 30 replicas of shop.
type fixture struct {
	*Service
	t *testing.T
}

func newFixture(t *testing.T) fixture {
	f := fixture{New(controltest.New(t), Config{Entry: func(*cluster.State) *api.Entry { return nil }}), t}
	for i := range 3 {
		n := scale.Node(i)
		n.Server, n.Zone = true, "a"
		f.propose(command.RegisterNode{By: control.Platform(), Node: n})
	}
	controltest.CreateApp(t, f.Plane, "shop")
	controltest.Run(t, f.Part().Leading...)
	return f
}

func (f fixture) propose(c command.Command) { controltest.Propose(f.t, f.Plane, c) }

func (f fixture) deploy() (finish func()) {
	r, _ := scale.Unplaced(3).Release(scale.AppName(0), 1)
	f.propose(command.CreateRelease{By: control.Platform(), App: "shop", Description: "Deploy", Image: r.Image, Processes: r.Processes})
	return func() {
		st := f.Store.State()
		f.propose(command.ApplyPlan{By: control.Platform(), Plan: cluster.Plan{Index: st.Index(),
			Deployments: []cluster.DeploymentUpdate{{ID: st.ActiveDeployment("shop").ID, State: cluster.DeploymentSucceeded}}}})
	}
}

func (f fixture) scale(n int) {
	f.propose(command.Scale{By: control.Platform(), App: "shop", Quantities: map[cluster.ProcessType]int{"web": n}})
}

func (f fixture) wantAfter(d time.Duration, want string) {
	f.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	got := ""
	for _, set := range f.samples(f.Store.State()) {
		got += fmt.Sprint(set.Labels[1], "=", set.Values[0])
	}
	if got != want {
		f.t.Errorf("the metric is %q, want %q", got, want)
	}
}

func TestOnlyAClusterThatOnceSurvivedLosesItsRedundancy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.wantAfter(time.Hour, "") // it is empty
		f.deploy()()
		f.wantAfter(armAfter/2, "")
		f.scale(61)
		f.wantAfter(time.Hour, "")
		f.scale(60)
		f.wantAfter(armAfter+watchEvery, "node=0")
		index := f.Store.State().Index()
		f.wantAfter(time.Hour, "node=0")
		if f.Store.State().Index() != index {
			t.Error("an idle watcher changed the state")
		}
		f.scale(61)
		f.wantAfter(watchEvery, "node=1")
		f.propose(command.SwitchAlertRule{By: control.Platform(), Name: cluster.AlertRedundancyLost, Off: true})
		f.propose(command.SwitchAlertRule{By: control.Platform(), Name: cluster.AlertRedundancyLost})
		f.wantAfter(time.Hour, "")
	})
}

func TestADeploymentDefersTheVerdictForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.deploy()()
		f.wantAfter(time.Hour, "node=0")
		f.deploy()
		f.scale(61)
		f.wantAfter(maxDeferral-watchEvery, "node=0")
		f.wantAfter(watchEvery, "node=1")
	})
}
