package projects_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/server/servertest"
)

func TestAServiceOnAnotherPortGetsAHintForItsFile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		err := h.ApplySteps(h.Translate("services: {web: {image: x, ports: [80], command: listen 8080}}"), 1000)
		if e, ours := errors.AsType[*cluster.Error](err); !ours || !strings.HasSuffix(e.Hint, "x-paas.port to 8080, and apply the file again") {
			t.Errorf("%#v", err)
		}
	})
}

func TestAPlanListsIndependentRefusalsTogether(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("shop-taken")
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
		plan, err := project.Plan(t.Context(), h.Client, file)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range plan.Refusals {
			got = append(got, n.Service+":"+n.Key)
		}
		want := "a:environment.A a:privileged a:x-paas.cpu a:x-paas.domains a:x-paas.memory a:x-paas.tcp b:image taken:"
		slices.Sort(got)
		if strings.Join(got, " ") != want || plan.ID != "" || len(plan.Services) > 0 {
			t.Errorf("%v: %+v", got, plan)
		}
	})
}

func TestAddingAJobToAFileRestartsNoOtherService(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const web = "services:\n  web: {image: x, ports: [80], volumes: [data:/data]}\n"
		h.Apply(web)
		before := slices.Collect(h.Server.Store.State().ReplicasOf("shop-web"))
		h.Apply(web + "  report: {image: x, volumes: [data:/data], x-paas: {schedule: '@daily'}}")
		if after := slices.Collect(h.Server.Store.State().ReplicasOf("shop-web")); len(after) != 1 || after[0].ID != before[0].ID {
			t.Errorf("replicas %+v, then %+v", before, after)
		}
	})
}
