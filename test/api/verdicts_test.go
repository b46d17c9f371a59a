//go:build slow

package api

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/server/deploy"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// A trial is one attempt at a change, with apps of its own. APP and SIDE are the services of a project. APP has the
// leftover volume old. OTHER is an unrelated app, and NEW is a free name.
type trial struct {
	*servertest.Host
	user                   *api.Client
	number                 int
	app, side, other, free cluster.AppName
	repo                   *forgetest.Project // nil unless APP has a source
}

// A change lists the ways to make it. Empty ones do not exist.
type change struct {
	// allowed has the roles that may make it; see trial.roles.
	allowed string
	done    func(x *trial, st *cluster.State, app *cluster.App) bool
	route   func(ctx context.Context, x *trial) error
	// file is a Compose file, which is applied through the API and pasted into the dashboard.
	file string
	// form is the path of a dashboard form, followed by the names and values of its fields.
	form   string
	commit forgetest.Files
}

const (
	clusterOperators  = "operator owner"
	clusterDevelopers = "developer " + clusterOperators
	projectDevelopers = "app-developer app-operator app-owner developer-of-both " + clusterDevelopers
)

// trialFile returns the project with more keys for APP.
func trialFile(keys string) string {
	return "name: PROJECT\nservices:\n  web: {image: 'web:1', ports: ['3000'], mem_limit: 8m, " + keys + "}\n  side: {x-paas: {code: push}}\n"
}

func changesWithinAnApp() map[string]change {
	return map[string]change{
		"deploy": {allowed: projectDevelopers, file: strings.Replace(trialFile(""), "web:1", "web:2", 1),
			form: "/apps/APP/deploy kind image image web:2", commit: forgetest.Files{"Procfile": "web: ok 2\n"},
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.DeployImage(ctx, x.app, api.DeployImage{Image: "web:2"}, nil))
			},
			done: func(_ *trial, _ *cluster.State, app *cluster.App) bool { return app.Latest > 1 }},
		"set a variable": {allowed: projectDevelopers, file: trialFile("environment: {A: b}"), form: "/apps/APP/config set.A b",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.ChangeConfig(ctx, x.app, api.ChangeConfig{Set: map[string]cluster.Redacted{"A": "b"}}))
			},
			done: func(_ *trial, _ *cluster.State, app *cluster.App) bool { return app.Config["A"].Key != "" }},
		"scale": {allowed: projectDevelopers, file: trialFile("scale: 2"), form: "/apps/APP/scale type web quantity 2",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.Scale(ctx, x.app, api.Scale{Changes: []api.ScaleChange{{Type: "web", Quantity: 2}}}))
			},
			done: func(_ *trial, _ *cluster.State, app *cluster.App) bool { return app.Scaled("web") == 2 }},
		"add a domain": {allowed: projectDevelopers, file: trialFile("x-paas: {domains: [NEW.example.org]}"),
			form: "/apps/APP/domains host NEW.example.org",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.AddDomain(ctx, x.app, api.AddDomain{Host: cluster.Hostname(x.free + ".example.org")}))
			},
			done: func(x *trial, st *cluster.State, _ *cluster.App) bool {
				return len(slices.Collect(st.DomainsOf(x.app))) > 0
			}},
		"create a volume": {allowed: projectDevelopers, file: trialFile("volumes: ['data:/data']"),
			form: "/apps/APP/volumes name data path /data", commit: forgetest.Files{"Procfile": "web: ok /data\n"},
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.CreateVolume(ctx, x.app, api.CreateVolume{Name: "data"}))
			},
			done: func(x *trial, st *cluster.State, _ *cluster.App) bool {
				return len(slices.Collect(st.VolumesOf(x.app))) > 1
			}},
		"destroy an app": {allowed: "app-operator app-owner " + clusterOperators, file: strings.Split(trialFile(""), "  side")[0],
			form:  "/apps/SIDE/destroy name SIDE",
			route: func(ctx context.Context, x *trial) error { return x.user.DestroyApp(ctx, x.side, x.side) },
			done: func(_ *trial, st *cluster.State, app *cluster.App) bool {
				return len(st.Members(app.Project.Name)) == 1
			}},
	}
}

// oldVolume is the name of the volume for an image's VOLUME /old.
const oldVolume = "old-6d6940"

func changesBeyondAnApp() map[string]change {
	created := func(x *trial, st *cluster.State, _ *cluster.App) bool { return st.LookupApp(x.free) != nil }
	return map[string]change{
		"create an app": {allowed: clusterDevelopers, done: created, file: trialFile("") + "  new: {x-paas: {code: push}}", form: "/new name NEW",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.CreateApp(ctx, api.CreateApp{Name: x.free}))
			}},
		"create a database": {allowed: clusterDevelopers, done: created, form: "/databases/new name NEW engine valkey plan tiny",
			file: trialFile("") + "  new: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.CreateService(ctx, api.CreateService{Kind: "valkey", Name: x.free, Plan: "tiny"}, nil))
			}},
		"rename an app": {allowed: "app-operator app-owner " + clusterOperators, done: created, form: "/apps/SIDE/rename name NEW",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.RenameApp(ctx, x.side, api.RenameApp{Name: x.free}))
			}},
		"name a project": {allowed: clusterDevelopers, file: "name: NEW\nservices:\n  side: {x-paas: {app: OTHER, code: push}}",
			done: func(x *trial, st *cluster.State, _ *cluster.App) bool { return st.LookupApp(x.other).Project != nil }},
		"link another app": {allowed: "developer-of-both " + clusterDevelopers, file: trialFile("x-paas: {links: {OTHER: URL}}"),
			form: "/links app APP to OTHER",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.Link(ctx, x.app, api.CreateLink{To: x.other}))
			},
			done: func(x *trial, st *cluster.State, _ *cluster.App) bool { return len(st.LinkedTo(x.other)) > 0 }},
		"open a port": {allowed: clusterOperators, file: trialFile("x-paas: {tcp: [{port: 'PORT:22', allow: [192.0.2.1]}]}"),
			form: "/apps/APP/ports port PORT target 22 allow 192.0.2.1",
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.OpenPort(ctx, x.app, x.number, api.OpenPort{Target: 22, Allow: []string{"192.0.2.1"}}))
			},
			done: func(_ *trial, _ *cluster.State, app *cluster.App) bool { return len(app.Ports) > 0 }},
		"mount a leftover": {allowed: clusterDevelopers, file: trialFile("volumes: ['" + oldVolume + ":/old']"),
			form: "/apps/APP/volumes/attach path /old name " + oldVolume, commit: forgetest.Files{"Procfile": "web: ok /old\n"},
			route: func(ctx context.Context, x *trial) error {
				return servertest.ErrorOf(x.user.AttachVolume(ctx, x.app, oldVolume, api.AttachVolume{Path: "/old"}))
			},
			done: func(x *trial, st *cluster.State, _ *cluster.App) bool {
				v, err := st.Volume(x.app, oldVolume)
				return err == nil && v.Attached()
			}},
	}
}

// roles returns the rights that are tried, by name. An app's role covers both services.
func (x *trial) roles() map[string]cluster.Rights {
	all := map[string]cluster.Rights{"stranger": cluster.Rights{}.With(x.other, cluster.RoleOwner)}
	for role := cluster.RoleViewer; role <= cluster.RoleOwner; role++ {
		all[role.String()] = cluster.Rights{Role: role}
		all["app-"+role.String()] = cluster.Rights{}.With(x.app, role).With(x.side, role)
	}
	all["developer-of-both"] = all["app-developer"].With(x.other, cluster.RoleDeveloper)
	return all
}

// ways returns the functions that attempt c. Each returns what the user is told.
func (c change) ways() map[string]func(*trial) string {
	all := map[string]func(*trial) string{}
	if c.route != nil {
		all["route"] = func(x *trial) string { return fmt.Sprint(c.route(x.T.Context(), x)) }
	}
	if c.file != "" {
		all["Compose"] = func(x *trial) string { return fmt.Sprint(x.applyAs(x.user, c.file)) }
	}
	if strings.Contains(c.file, "side") { // the dashboard does not prune
		all["pasted file"] = func(x *trial) string {
			u := x.SignInAs(x.user, "")
			page := u.Submit("/new/compose/plan", "", "compose", x.expand(c.file))
			return u.Submit("/new/compose/apply", "", "compose", x.expand(c.file), "plan", servertest.HiddenField(page, "plan"))
		}
	}
	if c.form != "" {
		all["form"] = func(x *trial) string {
			words := strings.Fields(x.expand(c.form))
			return x.SignInAs(x.user, "").Submit(words[0], "", words[1:]...)
		}
	}
	return all
}

func TestEveryWayToAChangeHasTheSameVerdict(t *testing.T) {
	for _, changes := range []map[string]change{changesWithinAnApp(), changesBeyondAnApp()} {
		for name, c := range changes {
			for way, attempt := range c.ways() {
				t.Run(name+"/"+way, func(t *testing.T) {
					servertest.InBubble(t, func(t *testing.T) { newTrial(t, nil).withEveryRole(c, attempt) })
				})
			}
			if c.commit != nil {
				t.Run(name+"/source", func(t *testing.T) { trySource(t, c) })
			}
		}
	}
}

// trySource deploys a commit on request. It then lets the source deploy one, which counts as a developer of the app.
func trySource(t *testing.T, c change) {
	t.Parallel()
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", c.commit)
	x := newTrial(t, repo)
	x.withEveryRole(c, func(x *trial) string {
		return fmt.Sprint(servertest.ErrorOf(x.user.DeployGit(t.Context(), x.app, api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: repo.URL}}, nil)))
	})
	x.must(servertest.ErrorOf(x.Client.UpdateSource(t.Context(), x.app, api.SourceUpdate{})))
	x.Await("the commit has a result", func() bool {
		last := x.Server.Store.State().LookupApp(x.app).Source.Last
		return last != nil && (last.State == cluster.CommitDeployed || last.State == cluster.CommitFailed)
	})
	x.wantVerdict(c, "app-developer", x.Server.Store.State().LookupApp(x.app).Source.Last.Reason)
}

// volumeImages declares a VOLUME for each path in the command of the web process.
type volumeImages struct{ *servertest.StubImages }

func (s volumeImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	made, err := s.StubImages.Build(ctx, r)
	if err == nil {
		made.Volumes = slices.DeleteFunc(slices.Clone(made.Processes["web"].Command), func(word string) bool { return word[0] != '/' })
	}
	return made, err
}

func newTrial(t *testing.T, repo *forgetest.Project) *trial {
	x := &trial{number: 2000, repo: repo,
		Host: servertest.NewHostWith(t, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) { return volumeImages{s}, nil })}
	x.renewApps()
	return x
}

func (x *trial) must(err error) {
	x.T.Helper()
	if err != nil {
		x.T.Fatal(err)
	}
}

func (x *trial) renewApps() {
	x.number++
	name := func(service string) cluster.AppName { return cluster.AppName(fmt.Sprintf("p%d-%s", x.number, service)) }
	x.app, x.side, x.other, x.free = name("web"), name("side"), name("other"), name("new")
	ctx := x.T.Context()
	x.CreateApp(x.other)
	x.CreateApp(x.app)
	x.must(errors.Join(servertest.ErrorOf(x.Client.CreateVolume(ctx, x.app, api.CreateVolume{Name: oldVolume})),
		x.Client.DestroyApp(ctx, x.app, x.app), x.applyAs(x.Client, trialFile(""))))
	if x.repo != nil { // only an owner can allow a Git server on loopback
		access := api.RepositoryAccess{URL: x.repo.URL, Token: forgetest.Token}
		x.must(servertest.ErrorOf(x.Client.SetSource(ctx, x.app, api.SourceSettings{RepositoryAccess: access, Paused: true})))
	}
}

func (x *trial) expand(text string) string {
	return strings.NewReplacer("APP", string(x.app), "SIDE", string(x.side), "OTHER", string(x.other), "NEW", string(x.free),
		"PROJECT", fmt.Sprint("p", x.number), "PORT", fmt.Sprint(x.number)).Replace(text)
}

// applyAs applies a file even if its plan is refused, because the server must not rely on the client for that.
func (x *trial) applyAs(c *api.Client, text string) error {
	file := &compose.Result{Project: x.Translate(x.expand(text))}
	file.Project.Prune = true
	for _, s := range file.Project.Services {
		if s.Declaration != nil {
			s.Declaration.Rollout = cluster.Rollout{MinHealthy: time.Millisecond, Drain: time.Millisecond}
		}
	}
	plan, err := c.PlanProject(x.T.Context(), file.Project)
	if err != nil || len(plan.Refusals) > 0 {
		return servertest.ErrorOf(c.PrepareProject(x.T.Context(), file.Project, nil))
	}
	return servertest.ErrorOf(project.Apply(x.T.Context(), c, file, plan, func(string) func(api.Progress) { return func(api.Progress) {} }))
}

func (x *trial) withEveryRole(c change, attempt func(*trial) string) {
	for role := range x.roles() {
		rights := x.roles()[role] // the apps may be new
		x.user = x.Invite(api.CreateUser{Name: cluster.UserName(role), Role: rights.Role, Apps: rights.Apps})
		if x.wantVerdict(c, role, attempt(x)) {
			x.renewApps()
		}
	}
}

var markup = regexp.MustCompile(`(?s)^.*<main[^>]*>|</main.*|(<[^>]*>|\s)+`)

// wantVerdict reports whether the change was made. A refusal must be about a role, and must leave no trace.
func (x *trial) wantVerdict(c change, role, told string) bool {
	st := x.Server.Store.State()
	done, allowed := c.done(x, st, st.LookupApp(x.app)), slices.Contains(strings.Fields(c.allowed), role)
	if told = markup.ReplaceAllString(told, " "); done != allowed || !done && !servertest.NamesARole.MatchString(told) {
		x.T.Errorf("%s: the change was made: %t; the user was told: %.900s", role, done, told)
	}
	events, err := x.Client.Events(x.T.Context(), "", 50)
	x.must(err)
	for _, e := range events {
		// The VOLUME paths of an image are known only after its build.
		if !allowed && e.Actor == role && e.App != "" && !strings.HasPrefix(e.Action, "build.") {
			x.T.Errorf("%s was refused, but: %s", role, e.Text)
		}
	}
	return done
}
