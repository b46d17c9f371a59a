//go:build e2e && faults

package e2e

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/identity/release"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// TestFaultClusterFromTheDashboard adds a node, fails a database over and upgrades paas in a browser, through a router.
func TestFaultClusterFromTheDashboard(t *testing.T) {
	f := placeFleet(t, plan{kind: "dashboard", servers: 1, agents: 1, domain: "paas.test"})
	for _, m := range f.members {
		m.installProgram()
	}
	f.members[0].start()
	f.login()
	const origin = "https://paas.test"
	b := f.browser("paas.test.", []string{f.members[0].addr})
	link := strings.TrimSpace(f.must(f.home, "open", "--dashboard", "--print"))
	b.do(time.Minute, chromedp.Navigate(origin+"/enter?"+link[strings.Index(link, "token="):]), chromedp.WaitReady(chromedp.CSS("#live .st.ok")))

	b.submit(origin+"/cluster/add", "Create join command")
	b.shows("Run this on the new host", 10*time.Second)
	f.members[1].start("--join", regexp.MustCompile(`paas://[^' ]+`).FindString(b.read("#install")))
	b.press("Watch it join")
	b.shows("All 2 nodes are up", time.Minute)

	f.loadImage("postgres:17-trixie")
	b.submit(origin+"/databases/new", "Create", "engine", "postgres 17", "plan", "tiny")
	b.shows("db is ready", 3*time.Minute)
	b.query(origin, "db", "create table notes as select 42 as n;", "SELECT 1")
	b.submit(origin+"/apps/db/plan/standby?action=sync", "Continue")
	b.shows("The standby is in sync", 3*time.Minute)
	b.submit(origin+"/apps/db/plan/standby?action=fail-over", "Fail over")
	b.shows("The standby has taken over", 2*time.Minute)
	b.query(origin, "db", "select 'found ' || n from notes;", "found 42")

	dir := buildRelease(t, "v9.0.1")
	archives, _ := filepath.Glob(filepath.Join(dir, "*.tar.gz")) // the pattern is valid
	b.do(20*time.Second, chromedp.Navigate(origin+"/upgrade"),
		chromedp.SetUploadFiles(chromedp.CSS("[name=sums]"), []string{filepath.Join(dir, release.SumsFile)}),
		chromedp.SetUploadFiles(chromedp.CSS("[name=signature]"), []string{filepath.Join(dir, release.SignatureFile)}))
	b.press("Review plan")
	b.shows("to v9.0.1?", 20*time.Second)
	b.do(10*time.Second, chromedp.SetUploadFiles(chromedp.CSS("[type=file]"), archives))
	b.press("Upload and start")
	b.shows("The upgrade to v9.0.1 has started", time.Minute)
	b.press("Watch it")
	b.shows("The last upgrade, to v9.0.1: done", 3*time.Minute)
}

func TestFaultPrivateImageFromTheDashboard(t *testing.T) {
	h, b, registry := newHost(t), newTab(t), testregistry.New(t)
	busybox := fixture.ReadFile(t, "/bin/busybox")
	ref, digest := registry.Push("private/app:latest", testregistry.Image{Command: []string{"/busybox", "httpd", "-f", "-p", "8080", "-h", "/"},
		Files: map[string]string{"busybox": string(busybox), "index.html": "private", "from": registry.Host}})
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", ref, registry.Host+"/private/app@"+digest).Run() })
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link), chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	b.submit(origin+"/new/image", "Deploy", "image", ref, "username", testregistry.Username, "password", "wrong")
	b.shows("incorrect username or password", 20*time.Second)
	b.submit(origin+"/new/image", "Deploy", "image", ref, "username", testregistry.Username, "password", testregistry.Password)
	b.shows("app is live on v1", time.Minute)
	h.serves("https://app.localhost/", "private")
}
