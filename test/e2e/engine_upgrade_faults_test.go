//go:build e2e && faults

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// TestFaultEngineUpgrade replaces a host's packaged engine with Docker Engine 29 under a running paas, and back, each
// on the data of the other. Containers stop with their engine; everything else recovers automatically.
func TestFaultEngineUpgrade(t *testing.T) {
	newer := engine29(t)
	m := newMachine(t, "")
	u := m.newUser()
	packaged := m.engineVersion()
	u.exchange("upgrade", func() { m.replaceEngine(newer, oldestAPI) })
	if now := m.engineVersion(); now.Version == packaged.Version || now.MinAPIVersion != oldestAPI {
		t.Fatalf("the engine is %+v, it was %+v", now, packaged)
	}
	u.exchange("downgrade", m.restoreEngine)
	if now := m.engineVersion(); now != packaged {
		t.Fatalf("the engine is %+v, it was %+v", now, packaged)
	}
	m.noOrphans(4)
}

// TestFaultEngineFresh uses Docker Engine 29 as on a new host: with containerd's image store, which an upgraded engine
// does not adopt.
func TestFaultEngineFresh(t *testing.T) {
	newer := engine29(t)
	m := newMachine(t, "")
	m.replaceEngine(newer, "", "--data-root", m.onHost("printenv", "HOST_DATA")+"/engine")
	before := m.engineVersion()
	m.signalEngine("TERM")
	m.anotherEngine(before)
	if store := m.onHost("docker", "info", "--format", "{{.DriverStatus}}"); !strings.Contains(store, "io.containerd.snapshotter") {
		t.Fatalf("the engine's images are in %s", store)
	}
	u := m.newUser()
	u.works("second")

	m.bed.must(t, "load", "busybox:latest")
	base := m.repo("probe")
	m.write(base, "Dockerfile", "FROM busybox:latest\nCOPY probe /probe\nCMD [\"/probe\"]\n")
	m.commit(base, "On a base image that was loaded here")
	m.must(base, "apps", "create", "base")
	if said := m.push(base); strings.Contains(said, "Pulling") {
		t.Errorf("a registry was asked for an image that is this host's own:\n%s", said)
	}
	if out, errs, code := m.paas(base, "rebuild"); code != 0 || strings.Contains(out+errs, "Pulling") {
		t.Errorf("the image is no longer this host's own after a build has used it: exit %d\n%s%s", code, out, errs)
	}
	if out, errs, code := m.paas(base, "deploy", "--image", "busybox:latest", "--dry-run"); code != 0 || strings.Contains(out+errs, "Pulling") {
		t.Errorf("a deployment of the image itself failed or asked a registry: exit %d\n%s%s", code, out, errs)
	}
	m.serves("https://base.localhost/", "version=v1")

	m.signalEngine("KILL")
	m.engineAnswers()
	m.await("the replicas are back", 30*time.Second, func() string { return m.replicas(u.app, 2) })
	m.noOrphans(5)
	u.works("third")
}

// TestFaultEngineImages runs the Docker tests that depend on containerd's image store or on a new engine. TESTBED_ENGINE
// selects another one than Docker Engine 29.
func TestFaultEngineImages(t *testing.T) {
	if os.Getenv("TESTBED_ENGINE") == "" {
		t.Setenv("TESTBED_ENGINE", engine29(t))
	}
	b := newBed(t, "images", "1", "--feature containerd-snapshotter=true")
	b.must(t, "load", "busybox:latest")
	out, err := exec.Command("go", "test", "-v", "-tags", "docker", "-exec", strings.Join(b.command("exec", "1"), " "),
		"-run", "TestDockerIncomplete|TestDockerAppliesOptions", "paas/builder", "paas/agent", "paas/agent/engine").CombinedOutput()
	if err != nil || strings.Contains(string(out), "--- SKIP") {
		t.Fatalf("%v\n%s", err, out)
	}
}

// user has an app with two replicas, a static site, and an image made elsewhere.
type user struct {
	*machine
	app, site, image string // work trees
}

func (m *machine) newUser() *user {
	m.t.Helper()
	u := &user{machine: m, app: m.twoReplicas(), site: m.repo("static"), image: m.repo("probe")}
	m.must(u.site, "apps", "create", "site")
	m.push(u.site)
	m.onHost("docker", "build", "-q", "-t", "prebuilt:1", u.image)
	m.must(u.image, "apps", "create", "image")
	return u
}

// exchange calls install to replace the engine, and stops the running one. Requests may fail only until the apps'
// containers run again.
func (u *user) exchange(what string, install func()) {
	u.t.Helper()
	before := u.engineVersion()
	loads := []*load{u.load("https://steady.localhost/", "instance=web.", 50),
		u.load("https://site.localhost/", "static site", 50)}
	for _, l := range loads {
		u.await("the load is on", 20*time.Second, func() string { return l.atLeast(0, 50) })
	}
	install()
	began := time.Now()
	u.signalEngine("TERM")
	gone := time.Since(began)
	now := u.anotherEngine(before)
	answers := time.Since(began)
	for _, l := range loads {
		u.await(l.url+" serves", 60*time.Second, func() string { return ask(u.client, l.url, l.want) })
	}
	serves := time.Now()
	deployed := u.works("after-" + what)
	u.t.Logf("%s from Docker %s (API %s) to %s (API %s): the old engine is gone after %v, the new one answers after %v, apps serve after %v, the next push is live after %v",
		what, before.Version, before.APIVersion, now.Version, now.APIVersion, gone.Round(time.Millisecond),
		answers.Round(time.Millisecond),
		serves.Sub(began).Round(time.Millisecond), deployed.Sub(began).Round(time.Millisecond))
	for _, l := range loads {
		l.stopButFor(u.t, func(f failure) bool { return f.began.Before(serves) })
		l.seen(u.t)
	}
}

// works exercises every engine feature that paas uses. It returns the time at which the first push went live.
func (u *user) works(version string) (deployed time.Time) {
	u.t.Helper()
	u.buildProbe(u.app, version)
	u.commit(u.app, version)
	u.push(u.app)
	u.serves("https://steady.localhost/", "version="+version)
	deployed = time.Now()
	u.await("both replicas are there", 30*time.Second, func() string { return u.replicas(u.app, 2) })
	u.write(u.site, "new.html", version)
	u.commit(u.site, version)
	u.push(u.site)
	u.serves("https://site.localhost/new.html", version)
	u.must(u.image, "deploy", "--image", "prebuilt:1")
	u.serves("https://image.localhost/", "version=v1")
	contains(u.t, "logs", u.must(u.app, "logs", "-n", "50"), "probe listening on")
	contains(u.t, "run", u.must(u.app, "run", "--", "/probe", "env", "PAAS_APP"), "steady")
	return deployed
}

// seen logs the errors that clients saw during a stopped load.
func (l *load) seen(t testing.TB) {
	t.Helper()
	answers := map[string]int{}
	var first, last time.Time
	for _, f := range l.failed {
		_, how, _ := strings.Cut(f.text, ": ")
		how, _, _ = strings.Cut(how, `\n`) // the next lines name the request
		answers[how]++
		if first.IsZero() || f.began.Before(first) {
			first = f.began
		}
		if end := f.began.Add(f.took); end.After(last) {
			last = end
		}
	}
	t.Logf("%s: callers saw failures for %v: %v", l.url, last.Sub(first).Round(time.Millisecond), answers)
}

// oldestAPI is the oldest version that Docker Engine 29.0 to 29.2 speaks: newer than
// the newest of the packaged engine. Later ones speak older versions, too.
const oldestAPI = "1.44"

// engine29 returns the directory of Docker Engine 29's programs, and builds them if needed.
func engine29(t *testing.T) string {
	t.Helper()
	said := &fixture.Log{}
	cmd := exec.Command("../../scripts/engine29")
	cmd.Stderr = said
	dir, err := cmd.Output()
	if err != nil {
		t.Fatalf("scripts/engine29: %v\n%s", err, said)
	}
	return strings.TrimSpace(string(dir))
}

// replaceEngine mounts the engine in dir over the host's own, for the next start. leastAPI is its minimum API version,
// or "" for the default. The test bed's hosts share their files, but only this host sees the mount.
func (m *machine) replaceEngine(dir, leastAPI string, flags ...string) {
	m.t.Helper()
	other := filepath.Join(m.t.TempDir(), "dockerd")
	text := fmt.Sprintf("#!/bin/sh\nexport DOCKER_MIN_API_VERSION=%s PATH=%s:$PATH\nexec %s/dockerd \"$@\" %s\n",
		leastAPI, dir, dir, strings.Join(flags, " "))
	if err := os.WriteFile(other, []byte(text), 0o755); err != nil {
		m.t.Fatal(err)
	}
	m.onHost("mount", "--bind", other, m.enginePath())
}

// restoreEngine undoes replaceEngine.
func (m *machine) restoreEngine() {
	m.t.Helper()
	m.onHost("umount", m.enginePath())
}

func (m *machine) enginePath() string { return m.onHost("sh", "-c", "command -v dockerd") }

// onHost runs a program on the machine, and requires it to succeed.
func (m *machine) onHost(name string, args ...string) string {
	m.t.Helper()
	out, errs, code := m.run(m.home, "", name, args...)
	if code != 0 {
		m.t.Fatalf("%s %v: exit %d\n%s%s", name, args, code, out, errs)
	}
	return strings.TrimSpace(out)
}

// engineVersion holds an engine's description of itself.
type engineVersion struct {
	Version       string
	APIVersion    string `json:"ApiVersion"`
	MinAPIVersion string
}

// engineVersion queries the machine's engine without an API version, because the docker command may be too old for it.
// The result is empty if no engine responds.
func (m *machine) engineVersion() engineVersion {
	c := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", "/run/testbed-"+m.bed.id+"/h1/run/docker.sock")
		}}}
	var v engineVersion
	res, err := c.Get("http://engine/version")
	if err != nil {
		return v
	}
	defer res.Body.Close()
	if json.NewDecoder(res.Body).Decode(&v) != nil {
		return engineVersion{}
	}
	return v
}

// anotherEngine waits until an engine other than before responds.
func (m *machine) anotherEngine(before engineVersion) (now engineVersion) {
	m.t.Helper()
	m.await("another engine answers", 60*time.Second, func() string {
		if now = m.engineVersion(); now.Version == "" || now == before {
			return fmt.Sprintf("%+v; its log: %s", now, m.engineLog())
		}
		return ""
	})
	return now
}

func (m *machine) engineLog() string {
	text, err := os.ReadFile("/run/testbed-" + m.bed.id + "/h1/run/dockerd.log")
	if err != nil {
		return err.Error()
	}
	return tail(string(text), 10)
}
