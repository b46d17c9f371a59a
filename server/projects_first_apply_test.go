package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

func TestOnlyAnApplyMakesTheFirstReleaseOfAService(t *testing.T) {
	for name, keys := range map[string]string{
		"private":   "",
		"allowlist": ", ports: ['80'], x-paas: {traffic: {allow: [192.0.2.1]}}",
	} {
		runInBubble(t, name, func(t *testing.T) {
			h, ctx := newHostWithTags(t), t.Context()
			file := "services: {web: {image: 'app:1'" + keys + "}}"
			h.createApp("blog")
			h.mustDeploy("blog", procfile("web: ok\n"))
			h.must(h.applySteps(h.translate(file), 1))
			h.clone(api.CloneProject{From: "shop", Environment: "staging"})
			r := h.currentRelease("blog")
			for _, app := range []cluster.AppName{"shop-web", "shop-staging-web"} {
				_, _, source := h.deploy(app, procfile("web: ok\n"))
				for _, err := range []error{source,
					errorOf(h.client.DeployImage(ctx, app, api.DeployImage{Image: "app:2"}, nil)),
					errorOf(h.client.Promote(ctx, app, api.Promote{From: "blog"}, nil)),
					errorOf(h.server.Store.Propose(ctx, command.CreateRelease{By: control.Platform(), App: app, Image: r.Image,
						Processes: r.Processes, Rollout: r.Rollout, Description: "Deploy"})),
				} {
					contains(t, wantKind(t, err, cluster.KindConflict, "no_release").Hint, "paas apply -p "+strings.TrimSuffix(string(app), "-web"))
				}
			}
			h.apply(file)
			h.mustDeploy("shop-web", procfile("web: ok\n"))
			if h.currentRelease("shop-web").Declaration == nil {
				t.Error("the deployment has lost the settings of the file")
			}
		})
	}
}

func TestAServiceWithPushedCodeGetsItsFirstReleaseFromADeployment(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithTags(t)
		const file = "services: {web: {image: 'app:1', ports: ['80']}, api: {image: 'app:1'}}"
		h.apply("name: staging\n" + file)
		h.must(h.applySteps(h.translate(file), 1))
		h.apply("services: {web: {x-paas: {code: push}}, api: {x-paas: {code: push}}}")
		h.mustDeploy("shop-api", procfile("web: ok\n"))
		h.must(errorOf(h.client.Promote(t.Context(), "shop-web", api.Promote{From: "staging-web"}, nil)))
	})
}

func TestADeploymentAfterAFailedFirstReleaseHasTheSettingsOfTheFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithTags(t)
		if err := h.applySteps(h.translate("services: {web: {image: 'app:1', command: needs KEY, environment: {LEVEL: info}}}"), 9); err == nil {
			t.Fatal("the first release has started")
		}
		h.must(errorOf(h.client.DeployImage(t.Context(), "shop-web", api.DeployImage{Image: "app:2",
			Config: new(assignments("KEY=1"))}, nil)))
		if h.wantConfig("shop-web", "LEVEL=info"); h.currentRelease("shop-web").Declaration.Type() != cluster.ProcessMain {
			t.Error("the service is public")
		}
	})
}
