//go:build e2e

package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// A private image from CI: the login, a tag that moves, a rate limit, and a resize that outlasts deployments.
func TestPrivateImages(t *testing.T) {
	t.Parallel()
	h, registry, dir := newHost(t), testregistry.New(t), t.TempDir()
	busybox := fixture.ReadFile(t, "/bin/busybox")
	push := func(page string) string {
		ref, digest := registry.Push("private/app:latest", testregistry.Image{Volumes: []string{"/uploads"},
			Files:   map[string]string{"busybox": string(busybox), "index.html": page, "from": registry.Host},
			Command: []string{"/busybox", "httpd", "-f", "-p", "8080", "-h", "/"}})
		t.Cleanup(func() { _ = exec.Command("docker", "rmi", ref, registry.Host+"/private/app@"+digest).Run() })
		return ref
	}
	ref := push("first")
	says := func(stdin string, code int, want string, args ...string) {
		t.Helper()
		if out, errs, got := h.run(dir, stdin, h.bin, args...); (got == 0) != (code == 0) || !strings.Contains(out+errs, want) {
			t.Fatalf("paas %s: exit %d, want %q\n%s%s", strings.Join(args, " "), got, want, out, errs)
		}
	}
	deploy := []string{"deploy", "--image", ref, "-a", "shop"}
	login := []string{"registry", "login", registry.Host, "--username", testregistry.Username, "-a", "shop"}
	h.must(dir, "apps", "create", "shop", "--no-remote")
	h.must(dir, "apps", "create", "other", "--no-remote")
	says("", 1, "paas registry login "+registry.Host, deploy...)
	says("wrong\n", 1, "incorrect username or password", login...)
	says(testregistry.Password+"\r\n", 0, "logged in", login...)
	contains(t, "logins", h.must(dir, "registry", "list"), registry.Host, "shop", testregistry.Username)
	h.must(dir, "ps", "resize", "web", "--memory", "64M", "-a", "shop")
	says("", 0, "declares VOLUME /uploads", deploy...)
	h.serves("https://shop.localhost/", "first")
	says("", 1, "it is private", "deploy", "--image", ref, "-a", "other")

	says("", 1, "no node is large enough", "ps", "resize", "web", "--memory", "3T", "-a", "shop")
	says("", 0, "v2", "ps", "check", "web", "--path", "/index.html", "-a", "shop")
	push("second")
	h.must(dir, deploy...)
	h.serves("https://shop.localhost/", "second")
	contains(t, "settings after a deployment", strings.Join(strings.Fields(h.must(dir, "ps", "-a", "shop", "--json")), ""),
		`"memory_bytes":67108864`, `"path":"/index.html"`)
	registry.SetRateLimited(true)
	says("", 1, "rate limit", deploy...)
	registry.SetRateLimited(false)

	h.must(dir, "registry", "logout", registry.Host, "-a", "shop")
	says("", 1, "it is private", deploy...)
	h.must(dir, "rollback", "v1", "--yes", "-a", "shop")
	h.serves("https://shop.localhost/", "first")
}

// stockDockerfile has the traits of stock images: an init that must be process 1, a user other than root, and Apache's
// stop signal.
const stockDockerfile = `FROM busybox
RUN echo app:x:1000:1001::/:/bin/sh >>/etc/passwd
COPY init health.sh worker.sh /
RUN chmod +x /init /health.sh && mkdir -p /www/cgi-bin && mv /health.sh /www/cgi-bin/up
USER app
STOPSIGNAL SIGWINCH
ENTRYPOINT ["/init"]
`

// An image with its own init and user, whose web and worker share a volume; web accepts only its own domain.
func TestStockImageWithASharedVolume(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.repo("static")
	for name, text := range map[string]string{
		"Dockerfile": stockDockerfile,
		"init":       "#!/bin/sh\n[ $$ = 1 ] || { echo can only run as pid 1; exit 100; }\nexec \"$@\"\n",
		"health.sh":  "#!/bin/sh\n[ \"$HTTP_HOST\" = shop.test ] || printf 'Status: 400 Bad Request\\r\\n'\nprintf '\\r\\n'\ncat /data/log\n",
		"worker.sh":  "trap 'echo \"$PAAS_RELEASE stops\" >>/jobs/log; exit' TERM\necho \"$PAAS_RELEASE starts at $SOURCE_VERSION\" >>/jobs/log\nsleep 999 & wait\n",
		"Procfile":   "web: httpd -f -p 8080 -h /www\nworker: sh /worker.sh\nrelease: true\n",
		"paas.toml":  "[process.web]\ncheck = { path = \"/cgi-bin/up\" }\nstop_grace = \"100ms\"\n",
	} {
		h.write(dir, name, text)
	}
	h.commit(dir, "Stock image")
	for _, line := range []string{"apps create stock", "domains add shop.test", "scale worker=1", "volumes create data",
		"volumes attach data /data", "volumes attach data /jobs --process worker"} {
		h.must(dir, strings.Fields(line)...)
	}
	contains(t, "push", h.push(dir), "the release command runs without volume data")
	h.must(dir, "config", "set", "A=1")
	commit, _ := h.git(dir, "rev-parse", "HEAD")
	want := "v1 starts at " + commit + "v1 stops\nv2 starts at " + commit
	if got := h.must(dir, "exec", "web.1", "--", "cat", "/data/log"); got != want {
		t.Errorf("the worker wrote\n%swant\n%s", got, want)
	}
	contains(t, "owner", h.must(dir, "exec", "web.1", "--", "stat", "-c", "%u:%g", "/data"), "1000:1001")
	contains(t, "volumes", h.must(dir, "volumes"), "web,worker", "/data,/jobs")
	_, note, _ := h.paas(dir, "run", "--", "true")
	contains(t, "run", note, "Volume data is not mounted")
	h.must(dir, "volumes", "backup", "data")
	h.must(dir, "volumes", "detach", "data")
	h.must(dir, "volumes", "destroy", "data", "--confirm", "data")
}
