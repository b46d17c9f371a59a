package cli

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// statusOfBlog runs "paas status -a blog" against h, and returns its stdout and stderr.
func statusOfBlog(t *testing.T, h http.Handler, terminal bool, flags ...string) (string, string) {
	t.Helper()
	srv := httptest.NewServer(h)
	defer srv.Close()
	var out, errs bytes.Buffer
	values := map[string]string{"PAAS_SERVER": srv.URL, "PAAS_TOKEN": fakeToken, "PAAS_HOME": t.TempDir()}
	env := func(key string) string { return values[key] }
	p := &command.Program{Stdin: strings.NewReader(""), Out: display.NewOutput(&out, &errs, env), Env: env, Root: verbs()}
	p.Out.OutTTY = terminal
	if err := p.Run(t.Context(), append([]string{"status", "-a", "blog"}, flags...)); err != nil {
		t.Fatal(err)
	}
	return out.String(), errs.String()
}

// withAlerts serves a cluster with an alert for each app, where "" stands for the cluster.
func withAlerts(t *testing.T, apps ...string) http.Handler {
	data := fakeData()
	data.Alerts.Alerts = nil
	for _, app := range apps {
		data.Alerts.Alerts = append(data.Alerts.Alerts, cluster.Alert{Rule: "memory-high", Severity: cluster.SeverityWarning,
			Labels: map[string]string{"app": app}, Summary: "trouble in (" + app + ")", Since: time.Now().Add(-time.Hour)})
	}
	h, err := handlerWith(data)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestTheStatusOfAnAppShowsItsAlerts(t *testing.T) {
	h := withAlerts(t, "blog", "other", "")
	onTerminal, _ := statusOfBlog(t, h, true)
	piped, warnings := statusOfBlog(t, h, false)
	asJSON, _ := statusOfBlog(t, h, false, "--json")
	for _, text := range []string{onTerminal, warnings, asJSON} {
		if !strings.Contains(text, "trouble in (blog)") || !strings.Contains(text, "trouble in ()") || strings.Contains(text, "(other)") {
			t.Errorf("want the alerts of blog and of the cluster in:\n%s", text)
		}
	}
	if without, _ := statusOfBlog(t, withAlerts(t), false); strings.Count(piped, "\n") != strings.Count(without, "\n") {
		t.Errorf("alerts have changed the piped output from\n%s\nto\n%s", without, piped)
	}
	var app api.AppInfo
	if err := json.Unmarshal([]byte(asJSON), &app); err != nil || app.Name != "blog" {
		t.Errorf("%v: the app is not at the top level of %s", err, asJSON)
	}
}

func TestTheStatusOfAnAppWorksWithoutAlerts(t *testing.T) {
	for kind, wantWarning := range map[cluster.Kind]bool{cluster.KindForbidden: false, cluster.KindNotFound: true} {
		mux := http.NewServeMux()
		mux.Handle("/", withAlerts(t, "blog"))
		mux.HandleFunc(rest.StatusPath, func(w http.ResponseWriter, _ *http.Request) {
			rest.WriteProblem(w, cluster.Errorf(kind, "route", "there is no status"), "")
		})
		out, errs := statusOfBlog(t, mux, false)
		if !strings.HasPrefix(out, "blog") || strings.Contains(errs, "alerts could not be read") != wantWarning {
			t.Errorf("after an error of the kind %s:\n%s%s", kind, out, errs)
		}
	}
}
