//go:build e2e && faults

package e2e

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

// waitingApp writes an app that serves text, and whose build waits.
func (h *host) waitingApp(dir, text string, seconds int) {
	h.write(dir, "Dockerfile", fmt.Sprintf("FROM %s\nRUN mkdir /www && echo %s >/www/index.html && echo step-'waits' && sleep %d\n"+
		"EXPOSE 8080\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\", \"-h\", \"/www\"]\n", waitingBase, text, seconds))
}

const waitingBase = "busybox:latest"

func (h *host) lastBuild(app string) cluster.Build {
	var all []cluster.Build
	h.into(&all, h.home, "builds", "-a", app)
	return all[0]
}

// duringBuild runs deploy, and calls fault with the node of the app's build when a step of it or of its tests waits.
func (f *fleet) duringBuild(app string, deploy func(), fault func(builder *member)) *member {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(deploy)
	f.awaitTrue("a step waits", 2*time.Minute, func() bool {
		const timedOut = 124 // the log has not ended
		log, _, code := f.run(f.home, "", "timeout", "2", f.bin, "builds", "log", "-a", app)
		return code == timedOut && strings.Contains(log, "step-waits")
	})
	builder := f.member(f.lastBuild(app).Builders[0].Name)
	fault(builder)
	return builder
}

// TestFaultClusterBuilds takes the leader and the build node away from running builds.
func TestFaultClusterBuilds(t *testing.T) {
	f := newFleet(t, plan{kind: "builds", servers: 3, agents: 2})
	f.bed.must(t, "load", waitingBase)
	for _, m := range f.agents() {
		t.Log(f.told("nodes", "label", m.name, "builds=only"))
	}
	dir := t.TempDir()
	f.mustGit(dir, "init", "-b", "main")
	f.must(dir, "apps", "create", "blog")
	f.pushAcrossLeaders(dir)
	f.deployAcrossLeaders(dir)
	f.deployAcrossAPowerLoss(dir)
	f.applyAcrossLeaders()
	f.loseBuildNodes(dir)
}

// mustDeploy may be called by any goroutine.
func (h *host) mustDeploy(dir string, args ...string) string {
	out, errs, code := h.paas(dir, args...)
	h.t.Log(errs, out)
	if code != 0 {
		h.t.Errorf("paas %s: exit %d", args[0], code)
	}
	return errs + out
}

// wantResumed requires that the last build of an app has run once, under two leaders.
func (h *host) wantResumed(app string, builder *member) {
	b, log := h.lastBuild(app), h.must(h.home, "builds", "log", "-a", app)
	if b.State != cluster.BuildSucceeded || b.Resumes == 0 || b.Builders[0].Name != builder.name || strings.Contains(log, "Building on node") {
		h.t.Errorf("the build is %+v:\n%s", b, log)
	}
}

func (f *fleet) pushAcrossLeaders(dir string) {
	leader, follower := f.leader(), f.followers()[0]
	f.waitingApp(dir, "one", 15)
	f.commit(dir, "one")
	builder := f.duringBuild("blog", func() { f.t.Log(f.pushTo(follower, dir, "blog")) }, func(*member) { leader.powerOff() })
	f.healthy("blog", 1, 2*time.Minute)
	f.via(follower).wantResumed("blog", builder)
	leader.powerOn()
	f.allUp(2 * time.Minute)
	f.through(follower).serves("https://blog.localhost/", "one")
	f.awaitTrue("the branch has moved", time.Minute, func() bool { return strings.Contains(f.mustGit(dir, "ls-remote", "paas"), "main") })
	if out, code := f.pushTo(follower, dir, "blog"); code != 0 || !strings.Contains(out, "up-to-date") {
		f.t.Errorf("the same push again: exit %d\n%s", code, out)
	}
}

func (f *fleet) deployAcrossLeaders(dir string) {
	leader, h, cached := f.leader(), f.via(f.followers()[0]), f.member(f.lastBuild("blog").Builders[0].Name)
	f.waitingApp(dir, "two", 10)
	f.duringBuild("blog", func() { f.via(leader).mustDeploy(dir, "deploy", ".", "-a", "blog") }, func(*member) { leader.end(syscall.SIGKILL) })
	h.wantResumed("blog", cached)
	leader.start()
	f.allUp(time.Minute)
	f.through(cached).serves("https://blog.localhost/", "two")
}

// deployAcrossAPowerLoss leaves the client with a connection that is silent, but never closed.
func (f *fleet) deployAcrossAPowerLoss(dir string) {
	leader := f.leader()
	h := f.via(leader)
	f.waitingApp(dir, "silent", 10)
	f.duringBuild("blog", func() { h.mustDeploy(dir, "deploy", ".", "-a", "blog") }, func(*member) { leader.powerOff() })
	for _, args := range [][]string{{"git", "remote", "-a", "blog"}, {"apps", "rename", "blog", "moved"}} {
		repo := f.t.TempDir()
		f.mustGit(repo, "init")
		f.mustGit(repo, "remote", "add", "paas", "https://"+leader.addr+":7443/git/blog.git")
		h.must(repo, args...)
		f.mustGit(repo, "ls-remote", "paas")
	}
	h.must(f.home, "apps", "rename", "moved", "blog")
	leader.powerOn()
	f.allUp(2 * time.Minute)
	f.through(leader).serves("https://blog.localhost/", "silent")
}

func (f *fleet) applyAcrossLeaders() {
	leader, h, dir := f.leader(), f.via(f.followers()[0]), f.t.TempDir()
	f.waitingApp(dir, "shop", 10)
	f.write(dir, "compose.yaml", "name: shop\nservices:\n  web: {build: ., ports: [\"8080\"]}\n")
	builder := f.duringBuild("shop-web", func() { h.mustDeploy(dir, "apply", "--yes") }, func(*member) { leader.end(syscall.SIGTERM) })
	h.wantResumed("shop-web", builder)
	leader.start()
	f.allUp(time.Minute)
}

// loseBuildNodes powers off one build node during a build, and the other one during the next build's tests.
func (f *fleet) loseBuildNodes(dir string) {
	deploy := func() {
		contains(f.t, "the output", f.mustDeploy(dir, "deploy", ".", "-a", "blog"), "the build starts again")
	}
	f.waitingApp(dir, "three", 10)
	lost := f.duringBuild("blog", deploy, func(m *member) { m.powerOff() })
	if now := f.member(f.lastBuild("blog").Builders[0].Name); now == lost || now.role != "agent" {
		f.t.Errorf("after the loss of %s, the build ran on %s", lost.name, now.name)
	}
	f.through(f.leader()).serves("https://blog.localhost/", "three")

	f.write(dir, "Dockerfile", "FROM "+waitingBase+" AS test\nRUN touch /tested\nFROM "+waitingBase+
		"\nRUN echo four >/index.html\nEXPOSE 8080\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\"]\n")
	f.write(dir, "paas.toml", "[test]\ncommand = \"echo step-'waits' && sleep 10 && ls /tested\"\n")
	f.duringBuild("blog", deploy, func(m *member) { m.powerOff() })
	f.through(f.leader()).serves("https://blog.localhost/", "four")
}

// TestFaultClusterBuildQueue measures 12 builds that each wait for 20 s, on 1 and on 3 build nodes.
func TestFaultClusterBuildQueue(t *testing.T) {
	f := newFleet(t, plan{kind: "queue", servers: 1, agents: 3})
	f.bed.must(t, "load", waitingBase)
	one, three := f.timeBuilds(f.agents()[:1]), f.timeBuilds(f.agents())
	t.Logf("RESULT 12 builds take %.1f s on 1 node and %.1f s on 3 nodes, which is %.2f times as fast", one, three, one/three)
}

// timeBuilds returns the seconds from the start of 12 deployments to the end of their last build.
func (f *fleet) timeBuilds(nodes []*member) (seconds float64) {
	for _, m := range nodes {
		f.must(f.home, "nodes", "label", m.name, "builds=only")
	}
	dirs := map[string]string{}
	for i := range 12 {
		app := fmt.Sprintf("app-%d-%d", len(nodes), i)
		dirs[app] = f.t.TempDir()
		f.must(f.home, "apps", "create", app)
		f.waitingApp(dirs[app], app, 20)
	}
	began := time.Now()
	var all sync.WaitGroup
	for app, dir := range dirs {
		all.Go(func() { f.mustDeploy(dir, "deploy", ".", "-a", app) })
	}
	all.Wait()
	used := map[string]int{}
	for app := range dirs {
		b := f.lastBuild(app)
		used[b.Builders[0].Name]++
		seconds = max(seconds, b.FinishedAt.Sub(began).Seconds())
	}
	if len(used) != len(nodes) {
		f.t.Errorf("the builds ran on %v", used)
	}
	return seconds
}
