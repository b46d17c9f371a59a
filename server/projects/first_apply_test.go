package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestOnlyAnApplyMakesTheFirstReleaseOfAService(t *testing.T) {
	for name, keys := range map[string]string{
		"private":   "",
		"allowlist": ", ports: ['80'], x-paas: {traffic: {allow: [192.0.2.1]}}",
	} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h, ctx := servertest.NewHostWithTags(t), t.Context()
			file := "services: {web: {image: 'app:1'" + keys + "}}"
			h.CreateApp("blog")
			h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
			h.Must(h.ApplySteps(h.Translate(file), 1))
			h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
			r := h.CurrentRelease("blog")
			for _, app := range []cluster.AppName{"shop-web", "shop-staging-web"} {
				_, _, source := h.Deploy(app, servertest.Procfile("web: ok\n"))
				for _, err := range []error{source,
					servertest.ErrorOf(h.Client.DeployImage(ctx, app, api.DeployImage{Image: "app:2"}, nil)),
					servertest.ErrorOf(h.Client.Promote(ctx, app, api.Promote{From: "blog"}, nil)),
					servertest.ErrorOf(h.Server.Store.Propose(ctx, command.CreateRelease{By: control.Platform(), App: app, Image: r.Image,
						Processes: r.Processes, Rollout: r.Rollout, Description: "Deploy"})),
				} {
					servertest.WantText(t, servertest.WantKind(t, err, cluster.KindConflict, "no_release").Hint, "paas apply -p "+strings.TrimSuffix(string(app), "-web"))
				}
			}
			h.Apply(file)
			h.MustDeploy("shop-web", servertest.Procfile("web: ok\n"))
			if h.CurrentRelease("shop-web").Declaration == nil {
				t.Error("the deployment has lost the settings of the file")
			}
		})
	}
}

func TestAServiceWithPushedCodeGetsItsFirstReleaseFromADeployment(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithTags(t)
		const file = "services: {web: {image: 'app:1', ports: ['80']}, api: {image: 'app:1'}}"
		h.Apply("name: staging\n" + file)
		h.Must(h.ApplySteps(h.Translate(file), 1))
		h.Apply("services: {web: {x-paas: {code: push}}, api: {x-paas: {code: push}}}")
		h.MustDeploy("shop-api", servertest.Procfile("web: ok\n"))
		h.Must(servertest.ErrorOf(h.Client.Promote(t.Context(), "shop-web", api.Promote{From: "staging-web"}, nil)))
	})
}

func TestADeploymentAfterAFailedFirstReleaseHasTheSettingsOfTheFile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithTags(t)
		if err := h.ApplySteps(h.Translate("services: {web: {image: 'app:1', command: needs KEY, environment: {LEVEL: info}}}"), 9); err == nil {
			t.Fatal("the first release has started")
		}
		h.Must(servertest.ErrorOf(h.Client.DeployImage(t.Context(), "shop-web", api.DeployImage{Image: "app:2",
			Config: new(servertest.Assignments("KEY=1"))}, nil)))
		h.WantConfig("shop-web", "LEVEL=info")
		if h.CurrentRelease("shop-web").Declaration.Type() != cluster.ProcessMain {
			t.Error("the service is public")
		}
	})
}
