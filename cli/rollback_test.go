package cli

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
)

// TestRollbackAsksAboutARelease: the question names what will be, and a version
// that there is not is refused before it is asked.
func TestRollbackAsksAboutARelease(t *testing.T) {
	srv := serveFake(t)
	c, err := (&command.Target{Server: srv.URL, Token: fakeToken}).Client("dev")
	if err != nil {
		t.Fatal(err)
	}
	in := &command.Invocation{Program: &command.Program{}, Client: c, App: "blog"}
	for to, want := range map[cluster.ReleaseVersion]cluster.ReleaseVersion{0: 1, 2: 2} {
		if rel, err := deploy.RollbackTarget(t.Context(), in, to); err != nil || rel.Version != want {
			t.Errorf("rollback to %s is asked as %v, %v", to, rel, err)
		}
	}
	if _, err := deploy.RollbackTarget(t.Context(), in, 9); cluster.KindOf(err) != cluster.KindNotFound {
		t.Errorf("a version that there is not: %v", err)
	}
}

// The API lists only the newest 15 releases by default.
func TestRollbackFindsItsTargetBehindManyFailedReleases(t *testing.T) {
	var releases []cluster.Release
	for version := cluster.ReleaseVersion(20); version > 0; version-- {
		state := cluster.ReleaseFailed
		if version <= 2 {
			state = cluster.ReleaseSucceeded
		}
		releases = append(releases, cluster.Release{App: "blog", Version: version, State: state})
	}
	h, err := fakeHandler()
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", h)
	mux.HandleFunc("/v1/apps/blog/releases", func(w http.ResponseWriter, r *http.Request) {
		limit, _ := strconv.Atoi(r.FormValue("limit")) // it may be absent
		w.Header().Set("Content-Type", rest.JSONType)
		_ = json.NewEncoder(w).Encode(releases[:min(len(releases), cmp.Or(limit, 15))]) // the client notices a failure
	})
	srv := httptest.NewServer(mux)
	defer srv.Close()
	c, err := (&command.Target{Server: srv.URL, Token: fakeToken}).Client("dev")
	if err != nil {
		t.Fatal(err)
	}
	in := &command.Invocation{Program: &command.Program{}, Client: c, App: "blog"}
	if rel, err := deploy.RollbackTarget(t.Context(), in, 0); err != nil || rel.Version != 1 {
		t.Errorf("the target is %v, %v; want v1", rel, err)
	}
}

// TestRollbackToNothingNeedsNoYes: a version that there is not is what is wrong first.
func TestRollbackToNothingNeedsNoYes(t *testing.T) {
	b := newBench(t)
	if code, said := b.run([]string{"rollback", "v9", "-a", "blog"}); code != display.ExitNotFound ||
		strings.Contains(said, "--yes") {
		t.Errorf("v9: exit %d: %s", code, said)
	}
	if code, said := b.run([]string{"rollback", "-a", "blog"}); code != display.ExitConflict ||
		!strings.Contains(said, "nothing to roll back to") {
		t.Errorf("none named: exit %d: %s", code, said)
	}
}

func TestRollbackWarnsIfTheServerHasNoPreviews(t *testing.T) {
	h, err := fakeHandler()
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", h)
	mux.HandleFunc("/v1/apps/blog/previews", func(w http.ResponseWriter, _ *http.Request) {
		rest.WriteProblem(w, cluster.NotFound("route", "route not found"), "")
	})
	srv := httptest.NewServer(mux)
	defer srv.Close()
	b := &bench{t: t, root: verbs(), env: map[string]string{"PAAS_SERVER": srv.URL, "PAAS_TOKEN": fakeToken, "PAAS_HOME": t.TempDir()}}
	if code, said := b.run([]string{"rollback", "v1", "--yes", "-a", "blog"}); code != 0 || !strings.Contains(said, "too old to list") {
		t.Errorf("exit %d: %s", code, said)
	}
	if code, said := b.run(strings.Fields("rollback --with-data --confirm blog -a blog")); code == 0 || !strings.Contains(said, "too old") {
		t.Errorf("with data: exit %d: %s", code, said)
	}
}
