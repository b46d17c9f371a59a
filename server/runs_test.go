package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// A detached command runs, is listed, and records its result.
func TestDetachedCommandOutlivesItsClient(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		_, err := h.client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"ok"}})
		wantKind(t, err, cluster.KindConflict, "no_release")
		h.mustDeploy("blog", procfile("web: ok\n"))
		told := func(what string) func() bool {
			return func() bool {
				list, _ := h.client.Events(t.Context(), "blog", 5) // the poll retries after an error
				for _, e := range list {
					if e.Action == "run.ended" && strings.Contains(e.Text, what) {
						return true
					}
				}
				return false
			}
		}
		if _, err := h.client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"exit", "9"}}); err != nil {
			t.Fatal(err)
		}
		h.await("its exit code is an event", told("exited with code 9"))
		run, err := h.client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"hang"}})
		if err != nil {
			t.Fatal(err)
		}
		h.await("it is listed", func() bool {
			list, err := h.client.Runs(t.Context(), "blog")
			return err == nil && len(list) == 1 && list[0].Instance == run.Instance && list[0].Detached
		})
		wantKind(t, h.client.StopRun(t.Context(), "blog", "run.1"), cluster.KindNotFound, "instance")
		if err := h.client.StopRun(t.Context(), "blog", run.Instance); err != nil {
			t.Fatal(err)
		}
		h.await("its stop is an event", told(run.Instance+" was stopped"))
		if list, err := h.client.Runs(t.Context(), "blog"); err != nil || len(list) > 0 {
			t.Errorf("after its end: %+v %v", list, err)
		}
	})
}
