package apps

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestStrandedVolumesAreListedWithHints(t *testing.T) {
	v := api.VolumeInfo{Volume: cluster.Volume{App: "own", Name: "data", Node: "n", Process: "web", Path: "/data"},
		NodeGone: true}
	free := v
	free.Name, free.Process = "old", ""
	there := v
	there.NodeGone = false
	if got, want := lostVolumes([]api.VolumeInfo{there, v, free}), []string{"paas volumes detach data -a own"}; !slices.Equal(got, want) {
		t.Errorf("next is %q, want %q", got, want)
	}
	found := CheckVolumes([]api.VolumeInfo{there, v, free})
	if len(found) != 1 || found[0].State != "broken" || !strings.Contains(found[0].Text, "app own") ||
		!strings.Contains(found[0].Hint, "paas volumes detach data -a own") {
		t.Errorf("the doctor found %+v", found)
	}
	text := LeftBehind(&v, "h3")
	for _, want := range []string{"web of app own is down", "volume data", "h3", "paas volumes detach data -a own"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
	if text := LeftBehind(&free, "h3"); !strings.Contains(text, "volume old of app own is unavailable") ||
		strings.Contains(text, "down") {
		t.Errorf("of one that nothing uses: %q", text)
	}
}

func TestAdviceForTheVolumeOfAService(t *testing.T) {
	v := api.VolumeInfo{Volume: cluster.Volume{App: "db", Name: "postgres-17", Process: "postgres"}, NodeGone: true,
		Service: true}
	if got := lostVolumes([]api.VolumeInfo{v}); !slices.Equal(got, []string{"paas databases restore db --in-place"}) {
		t.Errorf("next is %q, but a service refuses detach", got)
	}
	v.NodeGone, v.Missing = false, true
	if found := CheckVolumes([]api.VolumeInfo{v}); len(found) != 1 ||
		!strings.Contains(found[0].Hint, "paas volumes accept-loss postgres-17 -a db") {
		t.Errorf("the doctor found %+v", found)
	}
}

func TestAVolumeThatAwaitsItsRestoreIsNotGivenUp(t *testing.T) {
	v := api.VolumeInfo{Volume: cluster.Volume{App: "blog", Name: "data", Process: "web"}, NodeGone: true, Missing: true,
		Restoring: true}
	if got := lostVolumes([]api.VolumeInfo{v}); got != nil {
		t.Errorf("the advice is %q", got)
	}
	if found := CheckVolumes([]api.VolumeInfo{v}); len(found) != 1 ||
		found[0].Hint != "wait for it to finish, or follow it: paas events -f -a blog" {
		t.Errorf("the doctor found %+v", found)
	}
}

func TestAdviceForAnExistingDirectoryHasNoRefusedCommand(t *testing.T) {
	v := api.VolumeInfo{Volume: cluster.Volume{App: "blog", Name: "photos", Location: cluster.VolumeLocation{Directory: "/mnt/photos"}}}
	if got := RecoveryOptions(&v); strings.Contains(got, "accept-loss") || strings.Contains(got, "--in-place") ||
		!strings.HasSuffix(got, "paas volumes detach photos -a blog") {
		t.Errorf("the advice is %q", got)
	}
}
