package apps

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestAdviceOnKeptDataFitsEachVolume(t *testing.T) {
	var app api.AppInfo
	app.Name = "blog"
	got := keptDataAdvice(&app,
		[]api.VolumeInfo{
			{Volume: cluster.Volume{Name: "data", Process: "worker", Path: "/files"}},
			{Volume: cluster.Volume{Name: "spare"}},
		},
		[]api.ArchiveInfo{{Archive: cluster.Archive{Volume: "data"}}})
	const want = `To use its data again, first run: paas apps create blog
Volume data stays.
  To attach it: paas volumes attach data /files -a blog --process worker
  To restore a backup, within 7 days: paas volumes restore data NEW -a blog
  To delete its data: paas volumes destroy data -a blog
Volume spare stays.
  To attach it: paas volumes attach spare PATH -a blog
  To delete its data: paas volumes destroy spare -a blog`
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}
