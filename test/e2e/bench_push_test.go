//go:build e2e && bench

package e2e

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// pushColumns are the deployments that the benchmark measures.
var pushColumns = []string{"First deployment", "One line changed", "One dependency added"}

// pushApps returns the names of the archives in testdata/pushbench.
func pushApps() []string { return []string{"next", "express", "django", "spring", "go", "rust"} }

// TestBenchPush prints the time from git push to the first response of the new version, next to that of docker build
// and docker run. It deletes the engine's build cache. PAAS_BENCH_DOCKER names a docker command that builds with BuildKit,
// if the one on the path cannot.
func TestBenchPush(t *testing.T) {
	var rows []string
	logs := make([]float64, len(pushColumns))
	for _, name := range pushApps() {
		t.Run(name, func(t *testing.T) {
			row := "| " + name
			for i, r := range newPushApp(t, name).measure() {
				row += fmt.Sprintf(" | %.1f s, %.1f s: %.2f", r.paas.Seconds(), r.docker.Seconds(), r.ratio())
				logs[i] += math.Log(r.ratio())
			}
			rows = append(rows, row+" |")
		})
	}
	fmt.Printf("| App | %s |\n%s\n| geometric mean", strings.Join(pushColumns, " | "), strings.Join(rows, "\n"))
	for _, sum := range logs {
		fmt.Printf(" | %.2f", math.Exp(sum/float64(len(rows))))
	}
	fmt.Println(" |")
}

// pushResult has the times of one deployment.
type pushResult struct{ paas, docker time.Duration }

func (r pushResult) ratio() float64 { return r.paas.Seconds() / r.docker.Seconds() }

// newPushApp returns an app with a server of its own, on an engine without a build cache.
func newPushApp(t *testing.T, name string) *pushApp {
	a := newHost(t).createPushApp(name, "shop")
	fixture.Docker(t, "builder", "prune", "--all", "--force")
	return a
}

// measure returns a result for each of pushColumns.
func (a *pushApp) measure() []pushResult {
	const changes = 3
	first := a.deploy()
	var paas, docker []time.Duration
	for range changes {
		r := a.deploy()
		paas, docker = append(paas, r.paas), append(docker, r.docker)
	}
	a.script("add.sh")
	return []pushResult{first, {percentile(paas, 50), percentile(docker, 50)}, a.deploy()}
}

// deploy changes the home page, and deploys that in both ways.
func (a *pushApp) deploy() pushResult {
	text := a.changeHomePage()
	r := pushResult{docker: a.timeDocker(text), paas: timePush(a.host, "shop", a.dir, text)}
	a.awaitTrue("the old replica is gone", time.Minute, func() bool { return strings.Count(a.containers("shop"), "\n") == 1 })
	return r
}

func (a *pushApp) timeDocker(text string) time.Duration {
	t, tag := a.t, "paas-test/bench:"+text
	syscall.Sync() // neither side waits for the other's writes
	defer syscall.Sync()
	began := time.Now()
	build := exec.Command(cmp.Or(os.Getenv("PAAS_BENCH_DOCKER"), "docker"), "build", "--network", "host", "-t", tag, "-f", "-", a.dir)
	build.Env, build.Stdin = append(os.Environ(), "DOCKER_BUILDKIT=1"), strings.NewReader(a.files["Dockerfile"])
	fixture.Run(t, build)
	t.Cleanup(func() { fixture.Docker(t, "rmi", tag) })
	built := time.Since(began)
	id := fixture.Docker(t, "run", "-d", "-e", "PORT=8080", tag)
	defer fixture.Docker(t, "rm", "-f", id)
	ip := fixture.Docker(t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", id)
	took := firstResponse(t, &http.Client{Timeout: 10 * time.Second}, "http://"+ip+":8080/", text).Sub(began)
	t.Logf("Docker: built after %.2f s, live after %.2f s", built.Seconds(), took.Seconds())
	return took
}

// timePush logs the output of the push with the time of each line, which is the profile of a deployment.
func timePush(h *host, app, dir, text string) time.Duration {
	out := &timedLines{began: time.Now()}
	push := h.command(h.t.Context(), "git", "push", "-o", "verbose", "paas", "main")
	push.Dir, push.Env, push.Stdout, push.Stderr = dir, h.env(), out, out
	if err := push.Start(); err != nil {
		h.t.Fatal(err)
	}
	took := firstResponse(h.t, h.client, "https://"+app+".localhost/", text).Sub(out.began)
	err := push.Wait()
	h.t.Logf("paas: live after %.2f s\n%s", took.Seconds(), &out.text)
	if err != nil {
		h.t.Fatal(err)
	}
	return took
}

// firstResponse returns the time at which url first responds with text. host.await polls too rarely for that.
func firstResponse(t testing.TB, client *http.Client, url, text string) time.Time {
	for began := time.Now(); ask(client, url, text) != ""; <-time.After(20 * time.Millisecond) {
		if time.Since(began) > 10*time.Minute {
			t.Errorf("%s does not respond with %s", url, text)
			break
		}
	}
	return time.Now()
}

// timedLines collects lines, each with its time in seconds.
type timedLines struct {
	began time.Time
	text  strings.Builder
}

func (l *timedLines) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		fmt.Fprintf(&l.text, "%6.3f %s\n", time.Since(l.began).Seconds(), strings.TrimSpace(line))
	}
	return len(p), nil
}
