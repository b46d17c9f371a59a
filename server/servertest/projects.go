package servertest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/project/compose"
	"paas/server/git/forge/forgetest"
)

// ShopFile is a Compose file that uses most features of projects.
const ShopFile = `
services:
  web:
    image: web:1
    ports: ["3000"]
    environment: {KEY: hunter2, SECRET: $SERVICE_PASSWORD_APP, URL: $SERVICE_URL_WEB}
    configs: [{source: settings, target: /etc/settings}]
    deploy: {replicas: 2}
    depends_on: {cache: {condition: service_started}, migrate: {condition: service_completed_successfully}}
    x-paas: {domains: [shop.example.com], release: [exit, "0"]}
  cache:
    image: cache:1
    command: serve $SERVICE_PASSWORD_APP
    volumes: [data:/data]
    x-paas: {tcp: [{port: "16379:6379", allow: [192.0.2.1]}]}
  migrate:
    image: web:1
    command: exit 0
    volumes: [data:/shared]
configs:
  settings: {content: "pw=$SERVICE_PASSWORD_APP"}
`

// Translate loads a valid Compose file. The project's default name is shop.
func (h *Host) Translate(text string) api.Project {
	h.T.Helper()
	var deployed compose.Deployed
	for n := range h.Server.Store.State().Nodes() {
		deployed.Offers = append(deployed.Offers, n.Offers...)
	}
	r, err := compose.Load(h.T.Context(), compose.Options{Dir: h.T.TempDir(), Content: []byte(text), DefaultName: "shop",
		Lookup: func(string) (string, bool) { return "", false }, Deployed: deployed})
	if err != nil || len(r.Refusals) > 0 {
		h.T.Fatalf("%v, %+v\n%s", err, r, text)
	}
	return r.Project
}

// Plan returns a plan, also as JSON without quotes. It requires that planning changes nothing.
func (h *Host) Plan(p api.Project) (*api.ProjectPlan, string) {
	h.T.Helper()
	count := func() int {
		events, _ := h.Client.Events(h.T.Context(), "", 1000)
		return len(slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Actor != "tester" }))
	}
	before := count()
	plan, err := h.Client.PlanProject(h.T.Context(), p)
	if err != nil || count() != before {
		h.T.Fatalf("plan: %v; it recorded %d events", err, count()-before)
	}
	data, _ := json.Marshal(plan)
	return plan, strings.ReplaceAll(string(data), `"`, "")
}

// ApplySteps applies a project with one request for each service, like project.Apply, but stops after limit requests.
func (h *Host) ApplySteps(p api.Project, limit int) error {
	h.T.Helper()
	plan, _ := h.Plan(p)
	p.IfPlan = plan.ID
	if _, err := h.Client.PrepareProject(h.T.Context(), p, nil); err != nil {
		return err
	}
	for _, dependents := range []bool{false, true} {
		for i, s := range p.Services {
			if step := plan.Services[i]; step.Pending && (len(s.DependsOn) > 0) == dependents && limit > 1 {
				limit--
				in := api.ApplyService{Project: p.Name, Service: s, Skipped: p.Skipped, IfRelease: step.Latest, Separated: step.Separated}
				if _, err := h.Client.ApplyService(h.T.Context(), step.App, in, nil); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// Apply applies a file, and requires that its next plan is empty.
func (h *Host) Apply(text string) {
	h.T.Helper()
	if err := h.ApplySteps(h.Translate(text), 1000); err != nil {
		h.T.Fatal(err)
	}
	h.WantNoChanges(text)
}

// WantNoChanges ends the test unless the plan for a Compose file is empty.
func (h *Host) WantNoChanges(text string) {
	h.T.Helper()
	if plan, got := h.Plan(h.Translate(text)); plan.Changed() || len(plan.Refusals) > 0 {
		h.T.Fatalf("the plan is not empty: %s\n%s", got, text)
	}
}

// WantPlan checks that the plan for a Compose file contains each of wants, but none that begins with "!".
func (h *Host) WantPlan(text string, wants ...string) {
	h.T.Helper()
	_, got := h.Plan(h.Translate(text))
	for _, want := range wants {
		if fragment, absent := strings.CutPrefix(want, "!"); strings.Contains(got, fragment) == absent {
			h.T.Errorf("want %q in the plan: %s", want, got)
		}
	}
}

// WantExportMatches exports apps, checks that the file has no secret and plans no change, and returns it.
func (h *Host) WantExportMatches(apps ...cluster.AppName) string {
	h.T.Helper()
	out, err := h.Client.ExportProject(h.T.Context(), "", apps)
	var file strings.Builder
	if err == nil {
		err = compose.Write(&file, out.Project)
	}
	if err != nil || strings.Contains(file.String(), "hunter2") {
		h.T.Fatalf("export: %v\n%s", err, &file)
	}
	h.WantNoChanges(file.String())
	return file.String()
}

// NewHostWithDatabases returns a host on which the scripts of databases succeed.
func NewHostWithDatabases(t *testing.T) *Host {
	h := NewHost(t)
	h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "rows" })
	return h
}

// AdoptedShop creates the project shop from the running apps api and web, and the database db of web.
func (h *Host) AdoptedShop() {
	for _, app := range []cluster.AppName{"api", "web"} {
		h.CreateApp(app)
		h.MustDeploy(app, map[string]string{"Procfile": "web: ok " + string(app)})
	}
	h.Must(ErrorOf(h.Client.CreateService(h.T.Context(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
	h.Change(h.Client.Link(h.T.Context(), "web", api.CreateLink{To: "db"}))
	h.Must(ErrorOf(h.Client.CreateProject(h.T.Context(), api.CreateProject{Name: "shop", Adopt: []cluster.AppName{"web", "api", "db"}})))
}

// CloneProject plans an environment, creates it in a task, and returns the plan.
func (h *Host) CloneProject(in api.CloneProject) *api.ClonePlan {
	h.T.Helper()
	plan, err := h.Client.PlanClone(h.T.Context(), in)
	h.Must(err)
	in.IfPlan = plan.ID
	h.Must(h.RunTask(h.Client, api.TaskStep{Clone: &in}))
	return plan
}

// MayBeDown reports whether a plan warns that other services may take the room of a rolling restart.
func MayBeDown(plan *api.ProjectPlan, service string) bool {
	return slices.ContainsFunc(plan.Notes, func(n api.PlanNote) bool {
		return n.Service == service && strings.Contains(n.Text, "may cause downtime")
	})
}

// CompletedOf lets an app settle, checks that all of its replicas have completed, and returns them.
func (h *Host) CompletedOf(app cluster.AppName) (ids []cluster.AllocationID) {
	h.T.Helper()
	PassTime(40 * time.Second)
	for a := range h.Server.Store.State().ReplicasOf(app) {
		ids = append(ids, a.ID)
		if !a.Completed() {
			h.T.Errorf("%s has not completed: %+v", a.Instance(), a)
		}
	}
	return ids
}

// CommittedFile and CommittedDatabase together are the first Compose file of a FollowedProject.
const (
	CommittedFile = `name: another
services:
  web: {build: web, ports: ["3000"], environment: {GREETING: "${GREETING:-hello}", KEY: $SERVICE_PASSWORD_KEY}, x-paas: {domains: [shop.example.com]}}
  worker: {build: worker, volumes: ["files:/files"]}
`
	CommittedDatabase = "  db: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}\n"
)

// FollowedProject is the project shop, whose source is on a fake GitHub.
type FollowedProject struct {
	*Host
	Repo *forgetest.Project
}

// FollowProject creates the project, and waits until its first commit is deployed.
func FollowProject(h *Host) *FollowedProject {
	f := &FollowedProject{h, forgetest.New(h.T, cluster.ForgeGitHub).Project("team/shop")}
	commit := f.Repo.Commit("main", forgetest.Files{"compose.yaml": CommittedFile + CommittedDatabase,
		"web/Dockerfile": "FROM base", "web/Procfile": "web: ok", "worker/Dockerfile": "FROM base", "worker/Procfile": "web: ok"})
	h.Must(ErrorOf(h.Client.SetProjectSource(h.T.Context(), "shop",
		api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: f.Repo.URL, Token: forgetest.Token}})))
	f.AwaitCommit(commit, cluster.CommitDeployed)
	return f
}

// Notify sends the forge's webhook.
func (f *FollowedProject) Notify() {
	hook, body := f.Repo.Hooks()[0], []byte("{}")
	id := hook.URL[strings.LastIndex(hook.URL, "/")+1:]
	f.Must(f.As("").ReceiveHook(f.T.Context(), id, forgetest.Signature(hook.Secret, body), bytes.NewReader(body)))
}

// Push commits files, and waits until the commit has a state.
func (f *FollowedProject) Push(files forgetest.Files, state cluster.CommitState) *cluster.SourceCommit {
	f.T.Helper()
	commit := f.Repo.Commit("main", files)
	f.Notify()
	return f.AwaitCommit(commit, state)
}

// AwaitCommit waits until a commit has a state, and the forge knows it.
func (f *FollowedProject) AwaitCommit(commit string, state cluster.CommitState) (last *cluster.SourceCommit) {
	f.T.Helper()
	await.Within(f.T, fmt.Sprintf("commit %.7s is %s and posted", commit, state), LongEnough, func() string {
		last = f.Server.Store.State().SourceOf(cluster.Unit{Project: "shop"}).Last
		if last == nil || last.Commit != commit || last.State != state || !last.Posted {
			return fmt.Sprintf("%+v", last)
		}
		return ""
	})
	return last
}
