package integration

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestADryRunTellsWhatItsRolloutDoesAndLeavesNoBuild(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		var warnings string
		dryRun := func(files map[string]string) (*api.DeployResult, error) {
			return h.Client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: servertest.SourceArchive(t, files), Canary: "10%", DryRun: true},
				func(p api.Progress) { warnings += p.Text })
		}
		res, err := dryRun(map[string]string{"Procfile": "web: ok 2\nrelease: ok\n", "paas.toml": "[test]\ncommand = 'crash'\n"})
		if err != nil {
			t.Fatal(err)
		}
		servertest.WantText(t, warnings, "a dry run or rehearsal skips the tests")
		for _, want := range []string{"change image", "change command web", "v2 first gets 10%", "add run the release command"} {
			if got := fmt.Sprint(res.Preview.Changes); !strings.Contains(got, want) {
				t.Errorf("%s lacks %q", got, want)
			}
		}
		_, err = dryRun(map[string]string{"Procfile": "web: ok\n", "build": "fail"})
		servertest.WantKind(t, err, cluster.KindBuildFailed, "build.failed")
		if builds, err := h.Client.Builds(t.Context(), "blog"); err != nil || len(builds) != 1 {
			t.Errorf("the app has %d builds, want that of v1; %v", len(builds), err)
		}
	})
}

func TestAFailedDeployWithAVolumeReportsTheRestart(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {db: {image: x, volumes: [data:/data]}}")
		err := h.ApplySteps(h.Translate("services: {db: {image: x, volumes: [data:/data], command: crash 1}}"), 1000)
		servertest.WantText(t, fmt.Sprint(err), "v1 is restarting")
	})
}

func TestTheDashboardPreviewsLinksAndPromotions(t *testing.T) {
	u := servertest.SignInToDashboard(servertest.NewHost(t))
	for _, name := range []cluster.AppName{"blog", "shop"} {
		u.CreateApp(name)
		u.MustDeploy(name, servertest.Procfile("web: ok "+string(name)))
	}
	confirm := func(page, path string, names ...string) {
		var fields []string
		for _, name := range names {
			fields = append(fields, name, servertest.HiddenField(page, name))
		}
		servertest.WantText(t, page, `action="`+path+`"`, "without downtime")
		u.Submit(path, "blog", fields...)
	}
	confirm(u.Submit("/links/check", "This creates v2", "app", "blog", "to", "shop", "variable", "API"), "/links", "app", "to", "variable")
	u.Settle("blog")
	page, previewed := u.Submit("/apps/blog/deploy/check", "This creates v3", "from", "shop"), u.Settle("shop").Release
	u.MustDeploy("shop", servertest.Procfile("web: ok later"))
	confirm(page, "/apps/blog/deploy", "kind", "from", "release")
	u.Await("v3 is live", func() bool { return u.Server.Store.State().LookupApp("blog").Current == 3 })
	if r := u.Settle("blog").Release; r.Image.Digest != previewed.Image.Digest || r.Config["API"].Key == "" {
		t.Errorf("got %+v", r)
	}
}
