package sharing_test

import (
	"encoding/json"
	"strings"
	"testing"

	"paas/server/servertest"
)

const twoServices = `services: {a: {image: "a:1", depends_on: [b]}, b: {image: "b:1"}}`

func TestTheListOfSharedVariablesHasNoValues(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(twoServices)
		h.Must(h.Share("shop", "PASSWORD=hunter2", "LOGIN:=ann:${PASSWORD}"))
		keys, err := h.Client.ProjectConfig(t.Context(), "shop")
		h.Must(err)
		text, _ := json.Marshal(keys)
		if len(keys) != 2 || keys[0].Key != "LOGIN" || len(keys[0].Refers) != 1 || strings.Contains(string(text), "hunter2") {
			t.Errorf("the list is %s", text)
		}
		before := h.Server.Store.State().Index()
		values, err := h.Client.ProjectConfigValues(t.Context(), "shop")
		if err != nil || values["PASSWORD"] != "hunter2" {
			t.Errorf("the values are %v, %v", values, err)
		}
		var events string
		for e := range h.Server.Store.State().EventsSince(before) {
			events += e.Text + "\n"
		}
		servertest.WantText(t, events, "all shared variables")
	})
}

func TestSharingTheSameValueAgainReleasesNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(twoServices)
		for range 2 {
			h.Must(h.Share("shop", "MODE=fast"))
			if h.LatestOf("shop-a") != 2 || h.LatestOf("shop-b") != 2 {
				t.Errorf("a is at %s and b at %s, want both at v2", h.LatestOf("shop-a"), h.LatestOf("shop-b"))
			}
		}
		first, _ := h.Server.Store.State().Release("shop-a", 1)
		if shared, _ := h.Server.Store.State().Release("shop-a", 2); shared.CreatedBy != first.CreatedBy {
			t.Errorf("the release is by %s instead of %s", shared.CreatedBy, first.CreatedBy)
		}
	})
}

func TestAnAppThatOverridesASharedVariableIsNamed(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, progress := servertest.NewHost(t), &servertest.Progress{}
		h.Apply(`services: {a: {image: "a:1", environment: {MODE: file}}, b: {image: "b:1"}, c: {image: "c:1"}}`)
		h.Configure("shop-b", "MODE=command")
		h.Must(h.Client.ChangeProjectConfig(t.Context(), "shop", servertest.Assignments("MODE=shared")))
		h.Must(servertest.ErrorOf(h.Client.WatchProjectConfig(t.Context(), "shop", progress.Add)))
		servertest.WantText(t, progress.String(), "shop-a keeps its own value of MODE; if its Compose file",
			"shop-b keeps its own value of MODE\n")
		h.WantConfig("shop-c", "MODE=shared")
		if strings.Contains(progress.String(), "shop-c keeps") {
			t.Errorf("an app without its own value is named:\n%s", progress)
		}
	})
}

func TestSharingContinuesAfterARestart(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(twoServices)
		h.StopAgent() // the first release cannot finish
		h.Must(h.Client.ChangeProjectConfig(t.Context(), "shop", servertest.Assignments("MODE=fast")))
		h.Await("the first app has its release", func() bool { return h.LatestOf("shop-b") == 2 })
		if h.LatestOf("shop-a") != 1 {
			t.Fatal("a has not waited for its dependency")
		}
		h.Restart()
		h.Must(servertest.ErrorOf(h.Client.WatchProjectConfig(t.Context(), "shop", nil)))
		h.WantConfig("shop-a", "MODE=fast")
		if h.LatestOf("shop-a") != 2 || h.LatestOf("shop-b") != 2 {
			t.Errorf("a is at %s and b at %s, want both at v2", h.LatestOf("shop-a"), h.LatestOf("shop-b"))
		}
	})
}
