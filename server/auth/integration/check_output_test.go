package integration

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

func TestHealthCheckOutputRequiresTheRoleForLogs(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const reason, output = "its health check exited with code 1", "a-row-of-the-database"
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		a := slices.Collect(h.Server.Store.State().ReplicasOf("blog"))[0]
		o := mesh.Observed{ID: a.ID, Observation: a.Observed}
		o.Observation.State, o.Observation.Reason = cluster.AllocationUnhealthy, reason+": "+output
		if err := h.Server.Components().Fleet.NodeObserved(ctx, a.Node, mesh.News{Observed: []mesh.Observed{o}}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		check := func(what string, records any, want bool) {
			data, err := json.Marshal(records)
			if text := string(data); err != nil || !strings.Contains(text, reason) || strings.Contains(text, output) != want {
				t.Errorf("%s: %s, %v", what, text, err)
			}
		}
		st := h.Server.Store.State()
		check("state", []any{slices.Collect(st.ReplicasOf("blog")), slices.Collect(st.EventsSince(0))}, false)
		check("crash log", []any{reason, h.Server.Components().Fleet.CrashLogs().Of(ctx, a.Node, a.ID)}, true)
		for name, role := range map[cluster.UserName]cluster.Role{"vera": cluster.RoleViewer, "dana": cluster.RoleDeveloper} {
			list, err := h.Invite(api.CreateUser{Name: name, Apps: map[cluster.AppName]cluster.Role{"blog": role}}).Processes(ctx, "blog")
			if err != nil {
				t.Fatal(err)
			}
			check(string(name), list, role == cluster.RoleDeveloper)
		}
	})
}
