//go:build e2e && delivery

package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/gitea"
	"paas/server/git/forge"
)

// delivery is a cluster of one node and a Gitea. shop is a private repository of the user team, with a static site that
// says "version 1".
type delivery struct {
	*host
	gitea *gitea.Server
	team  *gitea.User
	shop  *gitea.Repo
}

func newDelivery(t *testing.T) *delivery {
	t.Helper()
	d := &delivery{gitea: gitea.Start(t), host: placeHost(t)}
	d.logLevel = "debug"
	t.Cleanup(d.purge)
	d.start()
	d.team = d.gitea.User("team")
	d.shop = d.team.Repo("shop")
	d.shop.Push("main", siteVersion(1))
	return d
}

// siteVersion returns the change that makes the site say "version N".
func siteVersion(n int) gitea.Files {
	return gitea.Files{"index.html": fmt.Sprint("version ", n, "\n")}
}

// follow creates an app, and sets its source with the token of team. It does not wait for the deploy.
func (d *delivery) follow(app, url string, flags ...string) api.SourceSetup {
	d.t.Helper()
	d.must(d.home, "apps", "create", app)
	return d.setSource(app, url, flags...)
}

func (d *delivery) setSource(app, url string, flags ...string) (setup api.SourceSetup) {
	d.t.Helper()
	args := append([]string{"source", "set", url, "--token", "-", "-a", app, "--json"}, flags...)
	out, errs, code := d.run(d.home, d.team.Token+"\n", d.bin, args...)
	if code != 0 || json.Unmarshal([]byte(out), &setup) != nil {
		d.t.Fatalf("paas %s: exit %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return setup
}

func (d *delivery) sourceOf(app string) (status api.SourceStatus) {
	d.t.Helper()
	d.into(&status, d.home, "source", "-a", app)
	return status
}

// awaitCommit waits until a commit of an app's source has a state.
func (d *delivery) awaitCommit(app, commit string, state cluster.CommitState) cluster.SourceCommit {
	d.t.Helper()
	var last *cluster.SourceCommit
	d.await(fmt.Sprintf("commit %.7s of %s is %s", commit, app, state), deployTime, func() string {
		status := d.sourceOf(app)
		if last = status.Source.Last; last != nil && last.Commit == commit && last.State == state {
			return ""
		}
		if last != nil && last.Commit == commit && last.State.Ended() {
			d.t.Fatalf("commit %.7s of %s: got %+v, want %s", commit, app, last, state)
		}
		return fmt.Sprintf("%+v, %+v", last, status.Activity)
	})
	return *last
}

// awaitStatus waits until a commit status in Gitea has a state.
func (d *delivery) awaitStatus(repo *gitea.Repo, commit, context string, state forge.State) (status forge.Status) {
	d.t.Helper()
	d.await(fmt.Sprintf("status %s of %.7s is %s", context, commit, state), deployTime, func() string {
		if status = repo.Status(commit, context); status.State != state {
			return fmt.Sprintf("%+v", status)
		}
		return ""
	})
	return status
}

// buildsOf returns an app's builds of a commit.
func (d *delivery) buildsOf(app, commit string) (found []cluster.Build) {
	d.t.Helper()
	var all []cluster.Build
	d.into(&all, d.home, "builds", "-a", app)
	for _, b := range all {
		if b.Commit == commit {
			found = append(found, b)
		}
	}
	return found
}
