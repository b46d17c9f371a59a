package cluster

import (
	"reflect"
	"slices"
	"testing"
)

func TestChangesBetween(t *testing.T) {
	d := (&State{}).Draft(1)
	d.PutApp(App{Name: "blog"})
	d.PutApp(App{Name: "shop"})
	old := d.State()
	d = old.Draft(2)
	d.PutAllocation(Allocation{ID: "a-1", App: "shop", Type: "web", Slot: 1})
	replicas := d.State()
	d = replicas.Draft(3)
	d.PutNode(Node{ID: "0000000000000001"})
	d.RemoveApp("blog")
	nodes := d.State()
	d = nodes.Draft(4)
	d.PutProvider(&Provider{Name: "Example"})
	provider := d.State()
	for name, c := range map[string]struct {
		old, now *State
		apps     []AppName
		cluster  bool
	}{
		"nothing":            {old, old, nil, false},
		"a replica":          {old, replicas, []AppName{"shop"}, false},
		"an app and a node":  {replicas, nodes, []AppName{"blog"}, true},
		"the provider":       {nodes, provider, nil, true},
		"all, and backwards": {nodes, old, []AppName{"blog", "shop"}, true},
	} {
		if got := ChangesBetween(c.old, c.now); !slices.Equal(got.Apps, c.apps) || got.Cluster != c.cluster || got.Index != c.now.Index() {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A new field of State must be added to ChangesBetween, or else to this list.
func TestChangesBetweenCoversEveryTable(t *testing.T) {
	ignored := []string{"Index", "Sequence", "LastEdit", "Settings", "Events", "Files", "Locks"}
	for field := range reflect.TypeFor[Snapshot]().Fields() {
		if slices.Contains(ignored, field.Name) {
			continue
		}
		var p Snapshot
		value := reflect.ValueOf(&p).Elem().FieldByIndex(field.Index)
		record := reflect.New(field.Type.Elem())
		for _, name := range []string{"App", "Name"} {
			if f := record.Elem().FieldByName(name); f.IsValid() && f.Kind() == reflect.String {
				f.SetString("blog")
			}
		}
		if field.Type.Kind() == reflect.Slice {
			record = reflect.Append(value, record.Elem())
		}
		value.Set(record)
		if c := ChangesBetween(&State{}, p.State()); c.Empty() {
			t.Errorf("a change of %s is not reported: add it to clusterTables or Diff.ChangedApps", field.Name)
		}
		if saved := reflect.ValueOf(*p.State().Snapshot()).FieldByIndex(field.Index); !reflect.DeepEqual(saved.Interface(), value.Interface()) {
			t.Errorf("a snapshot loses %s: add it to Snapshot.tables", field.Name)
		}
	}
}
