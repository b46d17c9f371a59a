package detect

import (
	"fmt"
	"testing"
	"testing/fstest"

	"paas/cluster"
)

func TestAWorkerRunsOneProcessWithoutAPort(t *testing.T) {
	for _, c := range []struct{ procfile, start, want string }{
		{"web: ./serve\nworker: ./work\nrelease: ./migrate\n", "", "[./work]"},
		{"web: ./serve\nworker: ./work\n", "./mail", "[./mail]"},
		{"web: ./serve\n", "", "[./serve]"},
		{"", "", "[]"}, // the command of the image
	} {
		tree := fstest.MapFS{}
		if c.procfile != "" {
			tree[ProcFile] = &fstest.MapFile{Data: []byte(c.procfile)}
		}
		s, err := Read(tree)
		if err != nil {
			t.Fatal(err)
		}
		s, _ = s.With(cluster.BuildSettings{StartCommand: c.start, Worker: true})
		all, err := s.Processes(MethodDockerfile, ImageFacts{Command: []string{"./image"}})
		p := all[cluster.ProcessWorker]
		if err != nil || len(all) != 1 || fmt.Sprint(p.Command) != c.want || p.Port != 0 || p.Check.NeedsPort() {
			t.Errorf("%q: got %+v, %v", c.procfile, all, err)
		}
		if origin := s.CommandOrigin(cluster.ProcessWorker); (origin == AppSettings) != (c.start != "") { // only others are logged
			t.Errorf("%q: the command comes from %s", c.start, origin)
		}
	}
}
