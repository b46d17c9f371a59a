package fleet

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
)

// writeNetwork changes the links, the project or the public ports of an app.
func writeNetwork(t *rapid.T, d *cluster.Draft, app cluster.App) {
	switch n := rapid.IntRange(1, 3).Draw(t, "variant"); rapid.IntRange(0, 2).Draw(t, "network") {
	case 0:
		app.Links = nil
		for i, to := range []cluster.AppName{"a", "a-b", "b"}[:n] {
			app.Links = append(app.Links, cluster.Link{To: to, Number: i})
		}
	case 1:
		app.Project = &cluster.ProjectMember{Name: cluster.ProjectName(fmt.Sprint(n / 3)), Aliases: []string{fmt.Sprint("s", n)}}
	case 2:
		app.Ports = []cluster.PublicPort{{Public: 1000 + len(app.Name) + int(app.Name[0]), Target: n, Allow: []string{"::/0"}}}
	}
	d.PutApp(app)
}

// project returns a project whose services s0, s1 … are linked to each other, and have one replica without a port.
func project(services, nodes int) *cluster.Draft {
	d := (&cluster.State{}).Draft(1)
	for i := range nodes {
		d.PutNode(cluster.Node{ID: benchNode(i), Apps: true})
	}
	name := func(i int) cluster.AppName { return cluster.AppName(fmt.Sprint("p-s", i)) }
	for i := range services {
		app := cluster.App{Name: name(i), Latest: 1, Current: 1,
			Project: &cluster.ProjectMember{Name: "p", Aliases: []string{fmt.Sprint("s", i)}}}
		for to := range services {
			if l, _ := app.LinkTo(name(to)); to != i {
				app.Links = append(app.Links, l)
			}
		}
		d.PutApp(app)
		d.PutRelease(cluster.Release{App: app.Name, Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"main": {}}})
		d.PutAllocation(cluster.Allocation{ID: benchAllocation(i, 0), App: app.Name, Type: "main", Slot: 1, Release: 1,
			Node: benchNode(i % nodes), Desired: cluster.DesiredRun})
	}
	return d
}

func TestServicesOfAProjectGetEachOthersAliases(t *testing.T) {
	d := project(3, 3)
	found, _ := d.State().App("p-s0")
	app := *found
	app.Links = append(slices.Clone(app.Links), cluster.Link{To: "outsider"})
	app.Links[1].Variable = "S2_URL"
	app.Ports = []cluster.PublicPort{{Public: 2222, Target: 22}}
	d.PutApp(app)
	d.PutApp(cluster.App{Name: "outsider", Project: &cluster.ProjectMember{Name: "q", Aliases: []string{"s1"}}})
	all, _, err := NewAssigner(&control.Plane{}).DesiredFor(d.State(), benchNode(0))
	if err != nil {
		t.Fatal(err)
	}
	on := func(node int) []mesh.LinkHost { return []mesh.LinkHost{{Node: benchNode(node)}} }
	got := all.Assignments.Assignments[0]
	if diff := cmp.Diff([]mesh.Link{
		{Link: app.Links[0], ToID: "p-s1", Hosts: on(1), Aliases: []string{"s1"}, Exact: true},
		{Link: app.Links[1], ToID: "p-s2", Hosts: on(2), Aliases: []string{"s2"}},
		{Link: app.Links[2], ToID: "outsider"},
		{Link: cluster.OwnLink("p-s0"), ToID: "p-s0", Hosts: on(0), Aliases: []string{"s0"}, Exact: true},
	}, got.Links); diff != "" {
		t.Errorf("links (-want +got):\n%s", diff)
	}
	if want := []cluster.AppName{"p-s0", "p-s1", "p-s2", ":22"}; !slices.Equal(got.Callers, want) {
		t.Errorf("callers %v, want %v", got.Callers, want)
	}
}

// BenchmarkProjectLinks measures the assigner's work for one change in a project of 200 services.
func BenchmarkProjectLinks(b *testing.B) {
	for name, change := range map[string]func(*cluster.Allocation, int){
		"observe": func(x *cluster.Allocation, i int) { x.Observed.Restarts = i },
		"move":    func(x *cluster.Allocation, i int) { x.Node = benchNode(i % 10) },
	} {
		b.Run(name, func(b *testing.B) {
			st, a := project(200, 10).State(), NewAssigner(&control.Plane{})
			a.Routes(st)
			for i := 0; b.Loop(); i++ {
				d := st.Draft(st.Index() + 1)
				found, _ := st.Allocation(benchAllocation(0, 0))
				x := *found
				change(&x, i)
				d.PutAllocation(x)
				st = d.State()
				a.Routes(st)
			}
		})
	}
}
