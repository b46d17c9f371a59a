package ui

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// withoutPage lists the API operations that no page calls, by the reason.
var withoutPage = map[string]string{
	"they are for programs: git, Grafana, forges, CI jobs, joining hosts and monitors": `healthz metrics get-openapi list-routes
		git-* prometheus-* receive-hook exchange-id-token join check-join`,
	"they serve a CLI after Ctrl-C or a lost connection; a task's page shows its progress and result": `list-recent-tasks
		watch-task interrupt-task`,
	"they log the CLI in, or open the dashboard from it":                                                       "start-device get-device-token create-login-link",
	"they stream between a replica and the user's machine; the Terminal and One-off jobs pages cover the rest": "copy connect run",
	"they produce a file for the CLI; the Backups page sets up scheduled backups":                              "backup export export-project",
	"they recover from a lost disk or a restored cluster, which starts with commands on a host": `list-orphaned-volumes adopt-volume
		destroy-orphaned-volume accept-volume-loss`,
	"its findings are repaired in a shell on the host, where paas doctor shows them": "check-node",
	"pages show the same through lists that update live":                             "follow-events watch-drain watch-project-config",
	"pages run them as the steps of a task": `deploy deploy-git promote rebuild watch-deployment create-service
		create-project-service rotate-password change-standby upgrade-service back-up-volume copy-volume`,
	"it gives the variables to a command on the user's machine":           "local-environment",
	"the image comes from Docker on the user's machine":                   "deploy-archive",
	"the Settings page of each app shows its own image":                   "list-image-updates",
	"it costs a whole build, which is for scripts and the CLI":            "preview-deploy",
	"the statistics of the response cache are for tuning it with the CLI": "show-cache",
}

// operationsOf calls each method of the client, and returns the names of the routes that it requests.
func operationsOf(t *testing.T, routes []rest.Route) map[string][]string {
	mux, called := http.NewServeMux(), make(chan string, 100)
	for _, r := range routes {
		if strings.HasPrefix(r.Path, "/v1/") {
			mux.HandleFunc(r.Method+" "+r.Path, func(w http.ResponseWriter, _ *http.Request) {
				called <- r.Name
				rest.WriteProblem(w, cluster.Invalid("test", "recorded"), "")
			})
		}
	}
	server := httptest.NewServer(mux)
	defer server.Close()
	client, err := api.NewClient(api.ClientConfig{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	record(t, all, "", client, called)
	record(t, all, "For.", client.For(cluster.Unit{App: "x"}), called)
	record(t, all, "For.", client.For(cluster.Unit{Project: "x"}), called)
	return all
}

// record calls each method of client, and adds the operations that arrive at called to all, under prefix and its name.
func record(t *testing.T, all map[string][]string, prefix string, client any, called <-chan string) {
	for m, method := range reflect.ValueOf(client).Methods() {
		if m.Type.NumIn() < 2 || m.Type.In(1) != reflect.TypeFor[context.Context]() {
			continue
		}
		for _, fill := range []func(reflect.Type) reflect.Value{example, reflect.Zero} { // some methods choose a route by their input
			args := []reflect.Value{reflect.ValueOf(t.Context())}
			for i := 2; i < m.Type.NumIn(); i++ {
				if in := m.Type.In(i); in.Kind() == reflect.String || in.Name() == "BackupStorage" || in.Name() == "CreateApp" {
					args = append(args, fill(in))
				} else {
					args = append(args, example(in))
				}
			}
			method.Call(args)
			for len(called) > 0 {
				all[prefix+m.Name] = append(all[prefix+m.Name], <-called)
			}
		}
	}
}

// example returns a value that is not empty, as far as a request needs that.
func example(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	switch t.Kind() {
	case reflect.String:
		v.SetString("x")
	case reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
	case reflect.Func:
		v.Set(reflect.MakeFunc(t, func([]reflect.Value) []reflect.Value {
			return slices.Repeat([]reflect.Value{reflect.Zero(reflect.TypeFor[error]())}, t.NumOut())
		}))
	case reflect.Interface:
		if buffer := reflect.ValueOf(&bytes.Buffer{}); buffer.Type().Implements(t) {
			v.Set(buffer)
		}
	case reflect.Struct:
		for f, field := range v.Fields() {
			if isFilter := f.Tag.Get("query") != "" && f.Tag.Get("enum") != ""; f.IsExported() && !isFilter {
				field.Set(example(f.Type))
			}
		}
	}
	return v
}

// A new API operation needs a page, or a reason in withoutPage.
func TestOperationsHavePages(t *testing.T) {
	routes := apiRoutes(t)
	operations, used := operationsOf(t, routes), map[string]bool{}
	calls := regexp.MustCompile(`(?:\bAPI|\bc|client|\))\.((?:For\.)?[A-Z]\w+)\(`)
	text := regexp.MustCompile(`\.For\([\w.]+(\(\))?\)\.`).ReplaceAllString(source(t), ".For.")
	for _, call := range calls.FindAllStringSubmatch(text, -1) {
		for _, name := range operations[call[1]] {
			used[name] = true
		}
	}
	excused := strings.Fields(strings.Join(slices.Collect(maps.Values(withoutPage)), " "))
	for _, r := range routes {
		listed := slices.ContainsFunc(excused, func(pattern string) bool { ok, _ := path.Match(pattern, r.Name); return ok })
		if used[r.Name] == listed {
			t.Errorf("%s: a page calls it: %v; withoutPage lists it: %v", r.Name, used[r.Name], listed)
		}
	}
	t.Logf("pages call %d of %d operations", len(used), len(routes))
}
