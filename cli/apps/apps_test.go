package apps

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestAppStateShowsStartingReplicas(t *testing.T) {
	for want, a := range map[string]api.AppInfo{
		"healthy":  {Healthy: 3, Wanted: 3},
		"starting": {Healthy: 1, Starting: 2, Wanted: 3},
		"degraded": {Healthy: 1, Starting: 1, Wanted: 3},
		"down":     {Starting: 2, Wanted: 3},
	} {
		a.App = cluster.App{Name: "blog", Current: 1}
		if _, got := AppState(&a); got != want {
			t.Errorf("%d healthy and %d starting of %d: %q, want %q", a.Healthy, a.Starting, a.Wanted, got, want)
		}
	}
}

func TestAdviceOnKeptDataFitsEachVolume(t *testing.T) {
	var app api.AppInfo
	app.Name = "blog"
	got := keptDataAdvice(&app,
		[]api.VolumeInfo{
			{Volume: cluster.Volume{Name: "data", Process: "worker", Path: "/files"}},
			{Volume: cluster.Volume{Name: "spare"}},
		},
		[]api.ArchiveInfo{{Archive: cluster.Archive{Volume: "data"}}})
	const want = `To reuse its data, first run: paas apps create blog
Volume data is kept.
  To attach it: paas volumes attach data /files -a blog --process worker
  To restore a backup, within 7 days: paas volumes restore data NEW -a blog
  To delete its data: paas volumes destroy data -a blog
Volume spare is kept.
  To attach it: paas volumes attach spare PATH -a blog
  To delete its data: paas volumes destroy spare -a blog`
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}
