package routeset

import (
	"reflect"
	"testing"

	"paas/cluster"
)

// A change of a route field that the comparison omits would never reach the routers.
func TestEveryRouteFieldIsCompared(t *testing.T) {
	same := func(a, b cluster.Route) bool {
		s := Set{}.With("blog", &cluster.AppRoutes{Routes: []cluster.Route{a}})
		return s == s.With("blog", &cluster.AppRoutes{Routes: []cluster.Route{b}})
	}
	if !same(cluster.Route{}, cluster.Route{}) {
		t.Error("equal routes count as a change")
	}
	for _, f := range reflect.VisibleFields(reflect.TypeFor[cluster.Route]()) {
		var changed cluster.Route
		switch v := reflect.ValueOf(&changed).Elem().FieldByIndex(f.Index); {
		case f.Name == "Traffic":
			changed.Traffic = &cluster.TrafficRules{User: "staging", PasswordHash: "x"}
			other := changed
			other.Traffic = &cluster.TrafficRules{User: "staging", PasswordHash: "y"}
			if same(changed, other) {
				t.Error("another password does not reach routers")
			}
		case v.Kind() == reflect.String:
			v.SetString("x")
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.CanInt():
			v.SetInt(1)
		case v.CanUint():
			v.SetUint(1)
		case v.Kind() == reflect.Slice:
			v.Set(reflect.MakeSlice(f.Type, 1, 1))
		case v.Kind() == reflect.Pointer:
			v.Set(reflect.New(f.Type.Elem()))
		default:
			t.Fatalf("the test does not know how to change %s", f.Name)
		}
		if same(cluster.Route{}, changed) {
			t.Errorf("a change of %s does not reach routers", f.Name)
		}
	}
}

func TestDeltaHasUpstreamsOnceAndOnlyChangedApps(t *testing.T) {
	upstreams := []cluster.Upstream{{Allocation: "a-1"}, {Allocation: "a-2"}}
	old := FromTable(&cluster.RouteTable{Index: 1, Routes: []cluster.Route{{Host: "old", App: "old"}, {Host: "shop", App: "shop"}}})
	now := old.With("old", nil).With("blog", &cluster.AppRoutes{App: "blog", Page: "<p>", Routes: []cluster.Route{
		{Host: "a", App: "blog", Upstreams: upstreams}, {Host: "b", App: "blog", Upstreams: upstreams},
	}})
	now.Index = 2
	d := now.DeltaFrom(old)
	if len(d.Put) != 1 || len(d.Put[0].Upstreams) != 1 || len(d.Removed) != 1 {
		t.Errorf("the delta is %+v", d)
	}
	if got, err := old.Apply(d); err != nil || !reflect.DeepEqual(got.Table(), now.Table()) {
		t.Errorf("got %+v, %v; want %+v", got.Table(), err, now.Table())
	}
	d.Put[0].Lists[1] = 1
	if _, err := old.Apply(d); err == nil {
		t.Error("a reference to a missing list was accepted")
	}
}
