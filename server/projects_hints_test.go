package server

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/project"
	"paas/project/compose"
)

func TestAServiceOnAnotherPortGetsAHintForItsFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		err := h.applySteps(h.translate("services: {web: {image: x, ports: [80], command: listen 8080}}"), 1000)
		if e, ours := errors.AsType[*cluster.Error](err); !ours || !strings.HasSuffix(e.Hint, "x-paas.port to 8080, and apply the file again") {
			t.Errorf("%#v", err)
		}
	})
}

func TestAPlanListsIndependentRefusalsTogether(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("shop-taken")
		file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop"}, []byte(`services:
  a:
    image: x
    privileged: true
    environment: {A: $UNSET}
    x-paas: {domains: [b.localhost], tcp: [{port: 15000}], cpu: many, memory: much}
  b: {image: "x:$TAG"}
  taken: {image: x}`), nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := project.Plan(t.Context(), h.client, file)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range plan.Refusals {
			got = append(got, n.Service+":"+n.Key)
		}
		want := "a:environment.A a:privileged a:x-paas.cpu a:x-paas.domains a:x-paas.memory a:x-paas.tcp b:image taken:"
		if slices.Sort(got); strings.Join(got, " ") != want || plan.ID != "" || len(plan.Services) > 0 {
			t.Errorf("%v: %+v", got, plan)
		}
	})
}

func TestAddingAJobToAFileRestartsNoOtherService(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const web = "services:\n  web: {image: x, ports: [80], volumes: [data:/data]}\n"
		h.apply(web)
		before := slices.Collect(h.server.Store.State().ReplicasOf("shop-web"))
		h.apply(web + "  report: {image: x, volumes: [data:/data], x-paas: {schedule: '@daily'}}")
		if after := slices.Collect(h.server.Store.State().ReplicasOf("shop-web")); len(after) != 1 || after[0].ID != before[0].ID {
			t.Errorf("replicas %+v, then %+v", before, after)
		}
	})
}
