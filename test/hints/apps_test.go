//go:build slow

package hints

import (
	"os"
	"slices"
	"testing"

	"paas/cli/command"
	"paas/server/servertest"
)

// after returns the state of a deployed blog after some commands.
func after(lines ...string) func(*world) {
	return func(w *world) {
		w.deploy("blog")
		w.must(lines...)
	}
}

// failedRelease gives blog the release v2, which crashes without the variable KEY.
func failedRelease(w *world) {
	w.deploy("blog")
	if _, _, err := w.Deploy("blog", servertest.Procfile("web: needs KEY")); err == nil {
		w.t.Fatal("the release did not fail")
	}
}

// waitingCodeIsLive checks that the code of failedRelease runs as a version.
func waitingCodeIsLive(version string) func(*world) {
	return shows("paas status -a blog", "healthy", version+" (Try v2 again")
}

// asContext makes the cluster a context that is not the current one.
func asContext(w *world, name string) {
	settings, err := command.OpenSettings(os.Getenv)
	w.Must(err)
	w.Must(settings.Change(func(contexts *command.ContextFile, credentials *command.CredentialFile) error {
		contexts.Context = map[string]command.ContextRecord{name: {Server: os.Getenv("PAAS_SERVER")}}
		credentials.Context = map[string]command.Credential{name: {Token: w.Token}}
		contexts.Context["production"], contexts.Current = command.ContextRecord{}, "production"
		return nil
	}))
	w.t.Setenv("PAAS_SERVER", "")
}

func TestHintsAboutApps(t *testing.T) {
	job := "paas jobs set report @daily ok -a blog"
	runRows(t, []row{
		{name: "an unknown app", given: after(), run: "paas status -a blag", resolved: shows("paas status -a blog")},
		{name: "restarting a stopped app", given: after("paas ps stop -a blog"), run: "paas restart -a blog"},
		{name: "the status of a stopped app", given: after("paas ps stop -a blog"), run: "paas status -a blog", warns: true,
			says: []string{"stopped by tester"}, follow: []string{"Next:"}, resolved: shows("paas status -a blog", "healthy")},
		{name: "a release of a stopped app", given: after("paas ps stop -a blog"), run: "paas config set A=1 -a blog", warns: true,
			follow: []string{"is stopped and not serving"}, resolved: shows("paas status -a blog", "healthy", "v2")},
		{name: "a hint keeps the context", run: "paas restart -a blog -c staging", says: []string{"paas ps start -a blog -c staging"},
			given: func(w *world) {
				after("paas ps stop -a blog")(w)
				asContext(w, "staging")
			}},
		{name: "stopping one replica", given: after(), run: "paas ps stop web.1 -a blog", resolved: shows("paas status -a blog", "stopped")},
		{name: "an app without replicas", run: "paas ps -a blog", warns: true,
			given: func(w *world) {
				after("paas scale web=0 -a blog")(w)
				w.Await("the replica is gone", func() bool { return len(slices.Collect(w.Server.Store.State().ReplicasOf("blog"))) == 0 })
			},
			follow: []string{"Next:"}, resolved: shows("paas status -a blog", "healthy")},
		{name: "scaling without =", given: after(), run: "paas scale web 2 -a blog", resolved: shows("paas ps -a blog", "web.2")},
		{name: "a reserved variable", given: after(), run: "paas config set PORT=3000 -a blog",
			resolved: func(w *world) { w.WantConfig("blog", "APP_PORT=3000") }},
		{name: "an unknown job", given: after(job), run: "paas jobs remove export -a blog", resolved: shows("paas jobs remove report -a blog")},
		{name: "scaling an autoscaled type", given: after("paas autoscale set web --max 3 --cpu 70 -a blog"), run: "paas scale web=5 -a blog",
			follow: []string{"to scale it manually"}},
		{name: "running a stopped job", given: after(job, "paas ps stop report -a blog"), run: "paas jobs run report -a blog --detach"},
		{name: "a rollback needs a confirmation", given: after("paas config set A=1 -a blog"), run: "paas rollback -a blog",
			resolved: func(w *world) { w.WantConfig("blog", "-A") }},
		{name: "a rollback to a failed release", run: "paas rollback v2 -a blog --yes", follow: []string{"retry this one"},
			given: func(w *world) {
				w.deploy("blog")
				w.Agent.Crashing = []string{"blog v2"}
				w.run("paas config set A=1 -a blog")
			},
			resolved: func(w *world) { w.WantConfig("blog", "A=1") }},
		{name: "a release that lacks a variable", given: failedRelease, run: "paas rollback v2 --again -a blog",
			says: []string{"KEY is not set"}, omits: []string{"VALUE", "rollback"}, answer: "1",
			resolved: shows("paas status -a blog", "healthy", "v4")},
		{name: "a variable without a value", given: func(w *world) {
			w.deploy("blog")
			w.answer = "typed"
		}, run: "paas config set KEY -a blog", warns: true, omits: []string{"typed", "still waits"}, follow: []string{},
			resolved: func(w *world) { w.WantConfig("blog", "KEY=typed") }},
		{name: "a variable for code that still waits", given: failedRelease, run: "paas config set KEY=1 -a blog", warns: true,
			says: []string{"is still live", "still waits"}, follow: []string{"Next:"}, resolved: waitingCodeIsLive("v4")},
		{name: "a terminal deploys the waiting code", given: failedRelease, warns: true,
			provoke: func(w *world) result {
				p := w.startUnpiped("paas config set KEY=1 -a blog")
				p.await("[y/N]")
				p.answer("y")
				return p.wait()
			},
			says: []string{"KEY is not set"}, follow: []string{}, resolved: waitingCodeIsLive("v3")},
		{name: "a variable after a failed build", warns: true, run: "paas config set KEY=1 -a blog",
			given: func(w *world) {
				w.deploy("blog")
				if _, _, err := w.Deploy("blog", map[string]string{"README": "no Procfile"}); err == nil {
					w.t.Fatal("the build did not fail")
				}
			},
			says: []string{"is still live", "has failed to build"}, follow: []string{},
			resolved: shows("paas status -a blog", "the build failed", "paas builds log")},
		{name: "a terminal is not asked about a variable that the failure does not name", given: failedRelease, warns: true,
			provoke: func(w *world) result { return w.startUnpiped("paas config set OTHER=1 -a blog").wait() },
			says:    []string{"is still live"}, omits: []string{"[y/N]"}, follow: []string{},
			resolved: func(w *world) { w.WantConfig("blog", "OTHER=1") }},
		{name: "the status after a crash", given: failedRelease, run: "paas status -a blog", warns: true,
			says: []string{"KEY is not set", "paas deployments retry d-"}, follow: []string{},
			resolved: shows("paas deployments retry -a blog --env KEY=1", "v3 is live")},
		{name: "destroying needs a confirmation", given: after(), run: "paas apps destroy blog",
			resolved: shows("paas apps create blog --no-remote")},
		{name: "maintenance mode", given: after("paas maintenance on -a blog"), run: "paas status -a blog", warns: true,
			follow: []string{"Next:"}, resolved: shows("paas status -a blog", "healthy")},
		{name: "a domain of another app", run: "paas domains add www.example.com -a shop",
			given: after("paas domains add www.example.com -a blog", "paas apps create shop --no-remote")},
	})
}
