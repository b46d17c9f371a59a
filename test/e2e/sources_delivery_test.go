//go:build e2e && delivery

package e2e

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/gitea"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
)

func TestDeliveryFromGitea(t *testing.T) {
	t.Parallel()
	d := newDelivery(t)
	stopScan := d.scanProcesses()
	polled := d.startPolling()
	for _, step := range []func(){d.refusesBadSources, d.deploysByHook, d.holdsRollback, d.buildsDuplicateOnce, d.waitsForChecks,
		d.deploysMonorepo, d.deploysOnce, d.deploysOverSSH, polled, d.survivesOutage} {
		began := time.Now()
		step()
		t.Logf("a step took %v", time.Since(began).Round(time.Millisecond))
	}
	stopScan()
	d.signal(syscall.SIGTERM)
	d.storesNoToken()
}

func (d *delivery) refusesBadSources() {
	d.must(d.home, "apps", "create", "wrong")
	open := d.team.Repo("open")
	open.Push("main", siteVersion(1))
	open.Call(http.MethodPatch, "", map[string]bool{"private": false}, nil)
	for _, c := range []struct{ url, token, want string }{
		{d.shop.URL, "", "is private or does not exist"},
		{d.shop.URL, "0123456789", "rejected the token"},
		{open.URL, "0123456789", "rejected the token"},
		{d.gitea.URL + "/team/shpo.git", d.team.Token, "does not exist"},
		{d.shop.URL + "#mian", d.team.Token, "nearest: main"},
		{strings.Replace(d.shop.URL, "://", "://team:secret@", 1), "", "contains credentials"},
	} {
		args := []string{"source", "set", c.url, "-a", "wrong"}
		if c.token != "" {
			args = append(args, "--token", "-")
		}
		_, errs, code := d.run(d.home, c.token, d.bin, args...)
		if code == 0 || !strings.Contains(errs, c.want) {
			d.t.Errorf("paas %v: exit %d, want %q:\n%s", args, code, c.want, errs)
		}
	}
	_, errs, _ := d.paas(d.home, "source", "-a", "wrong")
	contains(d.t, "paas source", errs, "has no Git source")
	if len(d.shop.Hooks())+len(open.Hooks()) != 0 {
		d.t.Error("a refused source left a webhook")
	}
}

func (d *delivery) deploysByHook() {
	setup := d.follow("shop", d.shop.URL)
	hooks := d.shop.Hooks()
	if setup.Source.Forge != cluster.ForgeGitea || setup.HookSecret != "" || len(hooks) != 1 ||
		!slices.Contains(hooks[0].Events, "pull_request_sync") || !slices.Contains(hooks[0].Events, "pull_request") {
		d.t.Fatalf("setup %+v, hooks %+v", setup, hooks)
	}
	d.awaitCommit("shop", d.shop.Head("main"), cluster.CommitDeployed)
	commit := d.shop.Push("main", siteVersion(2))
	d.awaitCommit("shop", commit, cluster.CommitDeployed)
	d.serves("https://shop.localhost/", "version 2")
	status := d.awaitStatus(d.shop, commit, "paas/shop", forge.Success)
	contains(d.t, "the status", status.URL+" "+status.Description, "shop.localhost", "Deployed as v2")
	if d.sourceOf("shop").Activity.HookAt.IsZero() {
		d.t.Fatal("no delivery arrived")
	}
	d.t.Log(d.must(d.home, "source", "-a", "shop"))
	d.must(d.home, "rebuild", "-a", "shop")

	broken := d.shop.Push("main", gitea.Files{"paas.toml": "[build\n"})
	d.awaitCommit("shop", broken, cluster.CommitFailed)
	d.awaitStatus(d.shop, broken, "paas/shop", forge.Failure)
	d.awaitPass("shop")
	if builds := d.buildsOf("shop", broken); len(builds) != 1 {
		d.t.Fatalf("the broken commit has %d builds", len(builds))
	}
	d.serves("https://shop.localhost/", "version 2")
}

// awaitPass returns after the leader has handled the branch's current commit.
func (d *delivery) awaitPass(app string) {
	for range 2 { // the second pass starts after the first has ended
		var before api.SourceStatus
		d.into(&before, d.home, "source", "check", "-a", app)
		d.await("the source is checked", time.Minute, func() string {
			if at := d.sourceOf(app).Activity.CheckedAt; !at.After(before.Activity.CheckedAt) {
				return at.String()
			}
			return ""
		})
	}
}

func (d *delivery) holdsRollback() {
	d.awaitCommit("shop", d.shop.Push("main", gitea.Files{"paas.toml": "", "index.html": "version 3"}), cluster.CommitDeployed)
	d.must(d.home, "rollback", "v2", "--yes", "-a", "shop")
	d.setSource("shop", d.shop.URL)
	d.awaitPass("shop")
	d.serves("https://shop.localhost/", "version 2")
	if hooks := d.shop.Hooks(); len(hooks) != 1 {
		d.t.Fatalf("hooks after the source was set again: %+v", hooks)
	}
}

func (d *delivery) buildsDuplicateOnce() {
	repo := d.team.Repo("manual")
	first := repo.Push("main", siteVersion(1))
	setup := d.follow("manual", repo.URL, "--no-hook")
	d.awaitCommit("manual", first, cluster.CommitDeployed)
	commit := repo.Push("main", siteVersion(2))
	for secret, want := range map[string]int{"wrong": http.StatusUnauthorized, setup.HookSecret.Reveal(): http.StatusAccepted} {
		for range 2 {
			if got := d.deliver(setup.HookURL, secret); got != want {
				d.t.Fatalf("a delivery got %d, want %d", got, want)
			}
		}
	}
	d.awaitCommit("manual", commit, cluster.CommitDeployed)
	d.deliver(setup.HookURL, setup.HookSecret.Reveal())
	d.awaitPass("manual")
	if builds := d.buildsOf("manual", commit); len(builds) != 1 {
		d.t.Fatalf("3 deliveries made %d builds", len(builds))
	}
}

// deliver sends a signed delivery through the router, and returns the status.
func (d *delivery) deliver(url, secret string) int {
	body := []byte(`{"ref":"refs/heads/main"}`)
	req, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		d.t.Fatal(err)
	}
	req.Header = forgetest.Signature(secret, body)
	req.Header.Set("Content-Type", "application/json")
	resp, err := d.client.Do(req)
	if err != nil {
		d.t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

func (d *delivery) waitsForChecks() {
	d.setSource("shop", d.shop.URL, "--after", "ci/test (linux, 1)", "--after", "ci/lint")
	commit := d.shop.Push("main", siteVersion(4))
	d.awaitCommit("shop", commit, cluster.CommitWaiting)
	d.awaitStatus(d.shop, commit, "paas/shop", forge.Pending)
	d.shop.SetStatus(commit, "ci/lint", forge.Success)
	d.shop.SetStatus(commit, "ci/test (linux, 1)", forge.Failure)
	d.awaitCommit("shop", commit, cluster.CommitBlocked)
	if builds := d.buildsOf("shop", commit); len(builds) != 0 {
		d.t.Fatalf("a commit whose check failed was built: %+v", builds)
	}
	d.shop.SetStatus(commit, "ci/test (linux, 1)", forge.Success)
	d.awaitCommit("shop", commit, cluster.CommitDeployed)
	d.serves("https://shop.localhost/", "version 4")
	if after := d.setSource("shop", d.shop.URL, "--after", "").Source.After; len(after) != 0 {
		d.t.Fatalf("the checks were not removed: %q", after)
	}
}

func (d *delivery) deploysMonorepo() {
	theme, mono := d.team.Repo("theme"), d.team.Repo("mono")
	commit := mono.Push("main", gitea.Files{"site/index.html": "mono", "site/paas.toml": "[build]\nwatch = [\"**\", \"!*.md\"]\n",
		"paas.toml": "[build]\nfolder = \"site\"\n", ".gitmodules": "[submodule \"t\"]\npath = site/theme\nurl = ../theme.git\n",
		"site/theme": forgetest.Submodule(theme.Push("main", gitea.Files{"style.css": "red"}))})
	d.follow("mono", mono.URL)
	d.awaitCommit("mono", commit, cluster.CommitDeployed)
	d.serves("https://mono.localhost/theme/style.css", "red")

	commit = mono.Push("main", gitea.Files{"other/main.go": "package main", "site/notes.md": "notes"})
	d.awaitCommit("mono", commit, cluster.CommitSkipped)
	contains(d.t, "the status", d.awaitStatus(mono, commit, "paas/mono", forge.Success).Description, "Skipped")

	commit = mono.Push("main", gitea.Files{"site/theme": forgetest.Submodule(theme.Push("main", gitea.Files{"style.css": "blue"}))})
	d.awaitCommit("mono", commit, cluster.CommitDeployed)
	d.serves("https://mono.localhost/theme/style.css", "blue")

	mono = mono.Rename("renamed")
	commit = mono.Push("main", gitea.Files{"site/index.html": "renamed"})
	d.awaitCommit("mono", commit, cluster.CommitDeployed)
	d.awaitStatus(mono, commit, "paas/mono", forge.Success)

	d.must(d.home, "source", "remove", "-a", "mono")
	d.await("the webhook is deleted", time.Minute, func() string { return strings.Trim(fmt.Sprint(mono.Hooks()), "[]") })
}

func (d *delivery) deploysOnce() {
	commit := d.shop.Push("old", siteVersion(5))
	d.shop.Call(http.MethodPost, "/tags", map[string]string{"tag_name": "v1.2", "target": commit, "message": "annotated"}, nil)
	if out, errs, code := d.run(d.home, d.team.Token, d.bin, "deploy", "--git", d.shop.URL+"#v1.2", "--token", "-", "-a", "wrong"); code != 0 {
		d.t.Fatalf("paas deploy --git: exit %d\n%s%s", code, out, errs)
	}
	d.serves("https://wrong.localhost/", "version 5")
}

func (d *delivery) deploysOverSSH() {
	d.must(d.home, "apps", "create", "keyed")
	_, errs, code := d.paas(d.home, "source", "set", d.shop.SSHURL, "-a", "keyed")
	key := regexp.MustCompile(`ssh-ed25519 \S+`).FindString(errs)
	if code == 0 || key == "" {
		d.t.Fatalf("no deploy key was offered: exit %d\n%s", code, errs)
	}
	d.shop.AddDeployKey(key)
	contains(d.t, "paas source set", d.must(d.home, "source", "set", d.shop.SSHURL, "-a", "keyed"), "SHA256:")
	d.awaitCommit("keyed", d.shop.Head("main"), cluster.CommitDeployed)
	d.serves("https://keyed.localhost/", "version 4")
	_, errs, _ = d.paas(d.home, "deploy", "--git", strings.Replace(d.shop.SSHURL, "shop", "none", 1), "-a", "keyed")
	contains(d.t, "paas deploy --git", errs, "deploy key")
}

// startPolling pushes to a repository whose webhook is off. The result waits for the deploy, which takes a minute.
func (d *delivery) startPolling() (wait func()) {
	repo := d.team.Repo("polled")
	first := repo.Push("main", siteVersion(1))
	d.follow("polled", repo.URL)
	repo.DisableHooks()
	d.awaitCommit("polled", first, cluster.CommitDeployed)
	commit := repo.Push("main", siteVersion(2))
	return func() {
		d.awaitCommit("polled", commit, cluster.CommitDeployed)
		d.serves("https://polled.localhost/", "version 2")
	}
}

func (d *delivery) survivesOutage() {
	d.gitea.Stop()
	_, errs, _ := d.paas(d.home, "source", "check", "-a", "shop")
	contains(d.t, "paas source check", errs, "connection refused")
	dir := d.repo("static")
	d.must(dir, "git", "remote", "-a", "shop")
	d.push(dir)
	d.must(d.home, "rebuild", "-a", "shop")
}

// scanProcesses looks for the token in the arguments and environments of the cluster's child processes until stop.
func (d *delivery) scanProcesses() (stop func()) {
	var fetches atomic.Int64
	wrong := watching(10*time.Millisecond, func() string {
		for _, pid := range descendants(fmt.Sprint(d.cmd.Process.Pid)) {
			args, _ := os.ReadFile("/proc/" + pid + "/cmdline")
			env, _ := os.ReadFile("/proc/" + pid + "/environ")
			if bytes.Contains(append(env, args...), []byte(d.team.Token)) {
				return fmt.Sprintf("process %q has the token", args)
			}
			if bytes.Contains(args, []byte("remote-http")) {
				fetches.Add(1)
			}
		}
		return ""
	})
	return func() {
		if found := wrong(); len(found) > 0 || fetches.Load() == 0 {
			d.t.Errorf("%d fetches were seen: %q", fetches.Load(), found)
		}
	}
}

func descendants(pid string) (all []string) {
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for child := range strings.FieldsSeq(string(text)) {
			all = append(append(all, child), descendants(child)...)
		}
	}
	return all
}

func (d *delivery) storesNoToken() {
	if strings.Contains(d.log.String(), d.team.Token) {
		d.t.Error("the log has the token")
	}
	err := filepath.WalkDir(filepath.Dir(d.data), func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte(d.team.Token)) {
			d.t.Errorf("%s has the token", path)
		}
		return err
	})
	if err != nil {
		d.t.Error(err)
	}
}
