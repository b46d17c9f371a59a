package control

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func TestAppSelectionEqualsAScan(t *testing.T) {
	deploying := func(st *cluster.State, app *cluster.App) bool { return st.ActiveDeployment(app.Name) != nil }
	rapid.Check(t, func(t *rapid.T) {
		st, selection := &cluster.State{}, SelectApps(deploying)
		var last []cluster.AppName
		for range rapid.IntRange(1, 20).Draw(t, "states") {
			d := st.Draft(st.Index() + 1)
			for _, n := range rapid.SliceOfN(rapid.IntRange(0, 11), 1, 3).Draw(t, "writes") {
				app, id := cluster.AppName(fmt.Sprint("app-", n%3)), cluster.DeploymentID(fmt.Sprint("d-", n%3))
				switch n / 3 {
				case 0:
					d.PutApp(cluster.App{Name: app})
				case 1:
					d.PutDeployment(cluster.Deployment{ID: id, App: app, State: cluster.DeploymentRolling})
				case 2:
					d.PutDeployment(cluster.Deployment{ID: id, App: app, State: cluster.DeploymentFailed})
				case 3:
					d.RemoveApp(app)
				}
			}
			st = d.State()
			var want []cluster.AppName
			for app := range st.Apps() {
				if deploying(st, app) {
					want = append(want, app.Name)
				}
			}
			if changed := selection.Update(st); !slices.Equal(selection.Names(), want) || changed == slices.Equal(last, want) {
				t.Fatalf("got %v, changed %t; want %v after %v", selection.Names(), changed, want, last)
			}
			last = want
		}
	})
}
