package router

import "testing"

func TestAFullRouterKeepsConnectionsForOtherApps(t *testing.T) {
	r := newRouter(Config{Limits: Limits{Connections: 800}})
	for i, want := range []int64{800, 32, 18, 0} {
		app := &appLoad{}
		for range 1000 {
			r.holdOpen(&exchange{app: app})
		}
		if got := app.longLived.Load(); got != want {
			t.Errorf("app %d has %d connections, want %d", i, got, want)
		}
	}
}
