package server

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestADryRunTellsWhatItsRolloutDoesAndLeavesNoBuild(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		dryRun := func(files map[string]string) (*api.DeployResult, error) {
			return h.client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: sourceArchive(t, files), Canary: "10%", DryRun: true}, nil)
		}
		res, err := dryRun(procfile("web: ok 2\nrelease: ok\n"))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"change image", "change command web", "v2 first gets 10%", "add run the release command"} {
			if got := fmt.Sprint(res.Preview.Changes); !strings.Contains(got, want) {
				t.Errorf("%s lacks %q", got, want)
			}
		}
		_, err = dryRun(map[string]string{"Procfile": "web: ok\n", "build": "fail"})
		wantKind(t, err, cluster.KindBuildFailed, "build.failed")
		if builds, err := h.client.Builds(t.Context(), "blog"); err != nil || len(builds) != 1 {
			t.Errorf("the app has %d builds, want that of v1; %v", len(builds), err)
		}
	})
}
