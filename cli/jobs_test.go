package cli

import (
	"context"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

const unseenVolume = "job cleanup does not see volume data"

// jobFake has a running job without the app's volume. Its output reaches the log store after the first search.
type jobFake struct {
	fake
	searches atomic.Int32
}

func (*jobFake) Jobs(context.Context, cluster.AppName) ([]api.JobInfo, error) {
	return []api.JobInfo{{Name: "cleanup", Warnings: []string{unseenVolume}, Active: []api.JobRun{{}}}}, nil
}

func (*jobFake) Processes(context.Context, cluster.AppName) (*api.ProcessList, error) {
	var p api.ProcessInfo
	p.Job = &cluster.Job{}
	return &api.ProcessList{Processes: map[cluster.ProcessType]api.ProcessInfo{"cleanup": p}}, nil
}

func (*jobFake) Preview(context.Context, cluster.AppName, api.PreviewRequest) (*api.Preview, error) {
	return &api.Preview{Release: 3, Replaced: 1, Downtime: "web has a volume", Warnings: []string{unseenVolume}}, nil
}

func (f *jobFake) SearchOutput(_ context.Context, _ logline.Search, send func(mesh.LogLine) error) error {
	if f.searches.Add(1) == 1 {
		return nil
	}
	return send(mesh.LogLine{At: born, Instance: "cleanup.1", Text: "removed 3 files"})
}

func TestPipedOutputHasMissingVolumesAndLateLogs(t *testing.T) {
	f := &jobFake{}
	f.Data = fakeData()
	f.Data.Volumes = []api.VolumeInfo{{Volume: cluster.Volume{App: "shop", Name: "data",
		Shared: []cluster.Attachment{{Guest: "blog", Process: "web", Path: "/data"}}}}}
	h, err := handlerOf(apitest.Services(f))
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(h)
	defer srv.Close()
	for line, want := range map[string]string{
		"jobs -a blog":                          unseenVolume,
		"jobs run cleanup -a blog":              unseenVolume,
		"jobs set cleanup @daily clean -a blog": unseenVolume,
		"jobs remove cleanup -a blog":           "There is downtime, because web has a volume",
		"run -a blog -- ls":                     "Volume data is not mounted at /data",
		"logs cleanup.1 -a blog":                "removed 3 files",
	} {
		if _, got := typeLine(t, srv.URL, line); !strings.Contains(got, want) {
			t.Errorf("paas %s printed %q, want %q", line, got, want)
		}
	}
}
