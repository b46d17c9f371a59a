package fleet

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestSignInOfAReviewAppDoesNotWaitForItsParent(t *testing.T) {
	for _, app := range []cluster.App{{Name: "shop", Latest: 1},
		{Name: "shop-pr", Latest: 1, Current: 1, Child: &cluster.Child{Parent: "shop", Review: "1"}}} {
		a, d := NewAssigner(controltest.New(t)), new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{Domain: "test"})
		d.PutApp(cluster.App{Name: "shop"})
		d.PutApp(cluster.App{Name: "shop-pr", Child: &cluster.Child{Parent: "shop", Review: "1"}})
		st := d.State()
		if a.Routes(st).Of("shop-pr").Routes[0].SignIn != nil {
			t.Fatal("the review app requires sign-in without a rule")
		}
		d = st.Draft(2)
		d.PutApp(app)
		d.PutRelease(cluster.Release{App: app.Name, Version: 1,
			Processes: map[cluster.ProcessType]cluster.Process{"web": {Traffic: &cluster.TrafficRules{SignIn: true}}}})
		if a.Routes(d.State()).Of("shop-pr").Routes[0].SignIn == nil {
			t.Errorf("the review app is public after a release of %s", app.Name)
		}
	}
}

func TestSignInLeavesABaseDomainThatPointsElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.NewWith(t, control.Config{Address: "10.0.0.5:7443"})
		controltest.Propose(t, p, command.ChangeSettings{By: control.Platform(), Values: map[string]cluster.SettingValue{"domain": {Text: "example.com"}}})
		controltest.CreateApp(t, p, "blog")
		controltest.Propose(t, p, command.SetTraffic{By: control.Platform(), App: "blog", Rules: &cluster.TrafficRules{SignIn: true}})
		a := NewAssigner(p)
		go a.Run(t.Context())
		synctest.Wait()
		before := a.Routes(p.Store.State())
		go p.WatchDomain(t.Context(), func(_ context.Context, host string) ([]netip.Addr, error) {
			if host == "example.com" {
				return nil, nil
			}
			return []netip.Addr{netip.MustParseAddr("203.0.113.10")}, nil
		})
		time.Sleep(2 * dashboardCheckInterval)
		after := a.Routes(p.Store.State())
		if got := after.Of("blog").Routes[0].SignIn.Dashboard; got != p.ServerURL() || after.Index <= before.Index {
			t.Errorf("visitors go to %s at index %d, which was %d", got, after.Index, before.Index)
		}
	})
}
