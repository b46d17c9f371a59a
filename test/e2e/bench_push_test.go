//go:build e2e && bench

package e2e

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"paas/identity"
	"paas/internal/testutil/fixture"
)

// pushCase is an app, and the Dockerfile that its author would write.
type pushCase struct {
	name       string
	image      string // a local base image
	tag        string // the name under which paas looks for the version that files request, without "-slim"
	files      map[string]string
	prepare    string // runs in the image before the first commit
	main, code string // the file that changes; %s is its response
	steps      string // of the Dockerfile, after FROM and WORKDIR
}

func pushCases() []pushCase {
	const node, python = `CMD ["node", "index.js"]`, `CMD ["python3", "app.py"]`
	const gunicorn = "gunicorn --no-control-socket app:app" // with the socket, a worker of version 25.1 may hang at its start
	return []pushCase{
		{name: "Node", image: "node:20-slim", tag: "node:98", main: "index.js", steps: "COPY . .\n" + node,
			files: map[string]string{"package.json": `{"engines": {"node": "98"}}`},
			code:  "require('http').createServer((q, s) => s.end('%s')).listen(process.env.PORT)\n"},
		{name: "Express", image: "node:20-slim", tag: "node:98", main: "index.js", prepare: "npm install --package-lock-only",
			steps: "COPY package*.json ./\nRUN npm ci --omit=dev\nCOPY . .\n" + node,
			files: map[string]string{"package.json": `{"engines": {"node": "98"}, "dependencies": {"express": "5", "pg": "8"}}`},
			code:  "require('express')().get('/', (q, s) => s.end('%s')).listen(process.env.PORT)\n"},
		{name: "Python", image: "python:3-slim", tag: "python:3.97", main: "app.py", steps: "COPY . .\n" + python,
			files: map[string]string{".python-version": "3.97", "requirements.txt": ""},
			code: "import os, wsgiref.simple_server as w\ndef hello(env, start):\n    start('200 OK', [])\n    return [b'%s']\n" +
				"w.make_server('', int(os.environ['PORT']), hello).serve_forever()\n"},
		{name: "Flask", image: "paas-test/flask", tag: "python:3.97", main: "app.py",
			steps: "COPY requirements.txt .\nRUN pip install -r requirements.txt\nCOPY . .\nCMD exec " + gunicorn,
			files: map[string]string{".python-version": "3.97", "requirements.txt": "Flask\ngunicorn\n", "Procfile": "web: " + gunicorn},
			code:  "import flask\napp = flask.Flask(__name__)\napp.add_url_rule('/', view_func=lambda: '%s')\n"},
	}
}

// TestBenchPush prints the time from git push to the first response of the new version, next to that of docker build
// and docker run: for a host's first app, for another app on the same base image, and for a change of 1 line.
// PAAS_BENCH_DOCKER names a docker command that builds with BuildKit, if the one on the path cannot.
func TestBenchPush(t *testing.T) {
	const changes = 5
	for _, c := range pushCases() {
		t.Run(c.name, func(t *testing.T) {
			h := newHost(t)
			c.freshBase(t)
			var ours, hand []time.Duration
			deploy := func(app, dir string) {
				text := identity.NewID()
				h.write(dir, c.main, fmt.Sprintf(c.code, text))
				h.commit(dir, "Change")
				hand = append(hand, c.timeDocker(h, dir, text))
				ours = append(ours, timePush(h, app, dir, text))
				h.awaitTrue("the old replica is gone", time.Minute, func() bool { return strings.Count(h.containers(app), "\n") == 1 })
			}
			deploy("blog", c.repo(h, "blog", ""))
			dir := c.repo(h, "shop", "\n")
			for range 1 + changes {
				deploy("shop", dir)
			}
			cells := func(docker, paas time.Duration) string {
				return fmt.Sprintf("%.2f | %.2f | %.2f ×", docker.Seconds(), paas.Seconds(), paas.Seconds()/docker.Seconds())
			}
			fmt.Printf("| %s | %s | %s | %s |\n", c.name, cells(hand[0], ours[0]), cells(hand[1], ours[1]),
				cells(percentile(hand[2:], 50), percentile(ours[2:], 50)))
		})
	}
}

// freshBase names the base image after a version that does not exist. A new top layer keeps all steps out of the cache.
func (c pushCase) freshBase(t *testing.T) {
	buildWithDocker(t, fixture.Dir(t, map[string]string{"run": identity.NewID()}), c.tag+"-slim", "FROM "+c.image+"\nCOPY run /etc/bench-run\n")
	fixture.Docker(t, "tag", c.tag+"-slim", c.tag)
	t.Cleanup(func() { fixture.Docker(t, "rmi", c.tag) })
}

// repo creates an app. padding ends each file, so that its dependencies do not come from the cache of another app.
func (c pushCase) repo(h *host, app, padding string) string {
	dir := h.t.TempDir()
	for name, text := range c.files {
		h.write(dir, name, text+padding)
	}
	h.write(dir, ".dockerignore", ".git\n")
	// Also without a command, so that neither side pays for the image's first container.
	fixture.Docker(h.t, "run", "--rm", "--network", "host", "-v", dir+":/app", "-w", "/app", c.tag, "sh", "-c", c.prepare)
	h.mustGit(dir, "init", "-q", "-b", "main")
	h.must(dir, "apps", "create", app)
	return dir
}

func buildWithDocker(t testing.TB, dir, tag, dockerfile string) {
	cmd := exec.Command(cmp.Or(os.Getenv("PAAS_BENCH_DOCKER"), "docker"), "build", "--network", "host", "-t", tag, "-f", "-", dir)
	cmd.Env, cmd.Stdin = append(os.Environ(), "DOCKER_BUILDKIT=1"), strings.NewReader(dockerfile)
	fixture.Run(t, cmd)
	t.Cleanup(func() { fixture.Docker(t, "rmi", tag) })
}

func (c pushCase) timeDocker(h *host, dir, text string) time.Duration {
	began, tag := time.Now(), "paas-test/bench:"+text
	buildWithDocker(h.t, dir, tag, "FROM "+c.tag+"-slim\nWORKDIR /app\n"+c.steps)
	built := time.Since(began)
	id := fixture.Docker(h.t, "run", "-d", "-e", "PORT=8080", tag)
	defer fixture.Docker(h.t, "rm", "-f", id)
	ip := fixture.Docker(h.t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", id)
	took := firstResponse(h.t, &http.Client{Timeout: 10 * time.Second}, "http://"+ip+":8080/", text).Sub(began)
	h.t.Logf("Docker: built after %.2f s, live after %.2f s", built.Seconds(), took.Seconds())
	return took
}

// timePush logs the output of the push with the time of each line, which is the profile of a deployment.
func timePush(h *host, app, dir, text string) time.Duration {
	out := &timedLines{began: time.Now()}
	push := h.command(h.t.Context(), "git", "push", "paas", "main")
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
		if time.Since(began) > time.Minute {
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
