//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/browser"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// A private registry has a good patch, a crashing one and a new major version. Each version writes its number to the volume.
func TestAPatchPolicyUpdatesAfterABackupAndRollsBackACrash(t *testing.T) {
	t.Parallel()
	h, registry, dir := newHost(t), testregistry.New(t), t.TempDir()
	busybox := fixture.ReadFile(t, "/bin/busybox")
	push := func(version, script string) string {
		ref, digest := registry.Push("private/notes:"+version, testregistry.Image{Command: []string{"/busybox", "sh", "-c", script},
			Files: map[string]string{"busybox": string(busybox), "index.html": version, "from": registry.Host}})
		t.Cleanup(func() { _ = exec.Command("docker", "rmi", ref, registry.Host+"/private/notes@"+digest).Run() })
		return ref
	}
	const serve = "/busybox cat /index.html >/data/version; trap exit TERM; /busybox httpd -f -p 8080 -h / & wait"
	first, good, crashing, major := push("1.0.0", serve), push("1.0.1", serve), push("1.0.2", "exit 3"), push("2.0.0", serve)
	file := func(extension string) {
		h.write(dir, "compose.yaml", fmt.Sprintf("name: notes\nvolumes: {data: {}}\nservices:\n  web: {image: %q, ports: ['8080'], "+
			"pull_policy: always, volumes: ['data:/data'], x-paas: {%s}}\n", first, extension))
	}
	if _, errs, code := h.run(dir, testregistry.Password, h.bin, "registry", "login", registry.Host, "-u", testregistry.Username, "--all"); code != 0 {
		t.Fatal(errs)
	}
	file("")
	h.must(dir, "apply", "--yes")
	h.serves("https://notes-web.localhost/", "1.0.0")
	asked := registry.Requests()

	b := newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/notes-web/settings"))
	b.shows("not checked", 10*time.Second)
	if got := registry.Requests(); got != asked {
		t.Errorf("the registry got %d unexpected requests", got-asked)
	}
	contains(t, "the list", strings.Join(strings.Fields(h.must(dir, "updates")), " "), "notes-web "+first+" 1.0.2 2.0.0 off")

	file("updates: patch")
	contains(t, "the plan", h.must(dir, "apply", "--yes"), "off → patch")
	h.pressAndReload(b, origin+"/apps/notes-web/settings", "Check for updates")
	b.shows(major, 10*time.Second)
	b.submit(origin+"/apps/notes-web/settings", "Save policy", "schedule", "* * * * *")
	b.shows("Next window", 10*time.Second)
	status := func() api.ImageStatus {
		<-time.After(time.Second) // windows open once a minute
		var all []api.ImageStatus
		h.into(&all, dir, "updates", "list", "-a", "notes-web")
		return all[0]
	}
	h.awaitTrue("the update", 5*time.Minute, func() bool { s := status(); return s.Image == good && !s.Last.Active() })
	h.serves("https://notes-web.localhost/", "1.0.1")
	later := status().NextWindow

	// Neither the unchanged file nor the next window undoes the update, or tries the crashing image again.
	plan, notes, _ := h.paas(dir, "plan")
	contains(t, "the next plan", plan+notes, "No changes", "keeps "+good)
	h.must(dir, "apply", "--yes")
	h.awaitTrue("another window", 2*time.Minute, func() bool { return status().CheckedAt.After(later) })
	if s := status(); s.Image != good || s.Available != nil || s.Newest != major || !slices.Equal(s.Rejected, []string{crashing}) {
		t.Errorf("the status is %+v", s)
	}
	var releases []cluster.Release
	h.into(&releases, dir, "releases", "-a", "notes-web")
	var got []string
	for _, r := range releases {
		got = append(got, fmt.Sprint(r.Version, " ", r.Prebuilt, " ", r.State))
	}
	want := []string{"v1 " + first + " succeeded", "v2 " + crashing + " failed", "v3 " + good + " succeeded"}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the releases are %q, want %q", got, want)
	}
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/notes-web/settings"))
	b.shows(crashing+" was rolled back", 10*time.Second)

	// The newest backup has the data from before the update.
	contains(t, "the volume", h.must(dir, "exec", "web.1", "-a", "notes-web", "--", "/busybox", "cat", "/data/version"), "1.0.1")
	h.must(dir, "volumes", "restore", "data", "before", "-a", "notes-web")
	h.must(dir, "volumes", "attach", "before", "/before", "-a", "notes-web")
	h.await("the backup is mounted", time.Minute, func() string {
		if out, errs, _ := h.paas(dir, "exec", "web.1", "-a", "notes-web", "--", "/busybox", "cat", "/before/version"); out != "1.0.0" {
			return out + errs
		}
		return ""
	})
}
