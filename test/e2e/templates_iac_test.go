//go:build e2e && iac

package e2e

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/project/templates"
)

// exchange is a request to a template's app. In its body, PASSWORD stands for the admin's password.
type exchange struct{ method, path, body string }

// templateUse describes how an admin stores the text "kept" in a template's app.
type templateUse struct {
	// Without a login, requests use basic authentication.
	login, write, read exchange
	// setup is the path of a page that lets a visitor become the owner, and open is its text while it does.
	setup, open string
}

var templateUses = map[string]templateUse{
	"ghost": {
		setup: "/ghost/api/admin/authentication/setup/", open: `"status":false`,
		login: exchange{"POST", "/ghost/api/admin/session/", `{"username": "admin@example.com", "password": "PASSWORD"}`},
		write: exchange{"POST", "/ghost/api/admin/posts/", `{"posts": [{"title": "kept"}]}`},
		read:  exchange{"GET", "/ghost/api/admin/posts/", ""}},
	"gitea": {
		write: exchange{"POST", "/api/v1/user/repos", `{"name": "kept", "auto_init": true, "readme": "Default"}`},
		read:  exchange{"GET", "/api/v1/repos/admin/kept/raw/README.md", ""}},
	"mailpit": {
		write: exchange{"POST", "/api/v1/send", `{"From": {"Email": "a@example.com"}, "To": [{"Email": "b@example.com"}], "Subject": "kept"}`},
		read:  exchange{"GET", "/api/v1/messages", ""}},
	"miniflux": {
		write: exchange{"POST", "/v1/categories", `{"title": "kept"}`},
		read:  exchange{"GET", "/v1/categories", ""}},
	"n8n": {
		login: exchange{"POST", "/rest/login", `{"emailOrLdapLoginId": "admin@example.com", "password": "PASSWORD"}`},
		write: exchange{"POST", "/rest/tags", `{"name": "kept"}`},
		read:  exchange{"GET", "/rest/tags", ""}},
	"verdaccio": {
		write: exchange{"PUT", "/kept", `{"name": "kept", "dist-tags": {"latest": "1.0.0"}, "versions": {"1.0.0": {"name": "kept",
			"version": "1.0.0", "dist": {"tarball": "http://localhost/kept/-/kept-1.0.0.tgz"}}},
			"_attachments": {"kept-1.0.0.tgz": {"data": "a2VwdA==", "length": 4}}}`},
		read: exchange{"GET", "/kept/-/kept-1.0.0.tgz", ""}},
	"wordpress": {
		write: exchange{"POST", "/xmlrpc.php", wordpressCall("wp.newPost",
			"<param><value><struct><member><name>post_title</name><value>kept</value></member></struct></value></param>")},
		read: exchange{"POST", "/xmlrpc.php", wordpressCall("wp.getPosts", "")}},
}

func wordpressCall(method, more string) string {
	return "<methodCall><methodName>" + method + "</methodName><params><param><value>1</value></param>" +
		"<param><value>admin</value></param><param><value>PASSWORD</value></param>" + more + "</params></methodCall>"
}

// TestTemplates runs on a host of the test bed, from which the programs cannot call their makers.
func TestTemplates(t *testing.T) {
	b, h := newBed(t, "templates", "1", ""), placeHost(t)
	h.on = b.command("exec", "1")
	h.dial = func(ctx context.Context, addr string) (net.Conn, error) { return b.dial(ctx, "1", addr) }
	t.Cleanup(h.purge)
	h.start()
	for _, template := range templates.All() {
		t.Run(template.Name, func(sub *testing.T) {
			h.t = sub
			defer func() { h.t = t }()
			h.must(h.home, "plan", "--template", template.Name)
			use, runs := templateUses[template.Name]
			if runs != (template.Tested != "") {
				sub.Errorf("the test runs it: %t, but it is marked as tested with %q", runs, template.Tested)
			}
			if !runs {
				sub.Skip("planned only: no package has its software")
			}
			b.must(sub, append([]string{"load"}, imagesOf(template)...)...)
			use.run(h, template)
		})
	}
}

// imagesOf returns a template's images, with the tag that a managed Postgres runs.
func imagesOf(template templates.Template) (images []string) {
	for _, m := range regexp.MustCompile(`(?m)^    image: (.*)$`).FindAllSubmatch(template.Compose, -1) {
		images = append(images, strings.Replace(string(m[1]), "postgres:17", "postgres:17-trixie", 1))
	}
	return images
}

func (u templateUse) run(h *host, template templates.Template) {
	name := template.Name
	apply := h.command(context.Background(), h.bin, "apply", "--template", name, "--yes") // may take longer than h.run allows
	apply.Dir, apply.Env = h.home, h.env()
	defer func() {
		if h.t.Failed() {
			out, errs, _ := h.paas(h.home, "logs", "-a", name+"-web")
			h.t.Log(tail(out+errs, 15))
		}
		h.paas(h.home, "scale", "-a", name+"-web", "web=0")
	}()
	stop := u.watchSetup(h, "http://"+name+"-web.localhost")
	out, err := apply.CombinedOutput()
	stop()
	if err != nil {
		h.t.Fatalf("paas apply: %v\n%s", err, out)
	}
	h.must(h.home, "plan", "--template", name, "--exit-code")
	var app api.AppInfo
	h.into(&app, h.home, "apps", "info", "-a", name+"-web")
	hint := strings.Fields(regexp.MustCompile(`config get .*`).FindString(string(template.Compose)))
	password := strings.TrimPrefix(strings.TrimSpace(h.must(h.home, hint...)), "admin:")
	if code, body := u.do(h, app.URL, "not-the-password", u.write); code != 401 && code != 403 && code != 422 &&
		!strings.Contains(body, "Incorrect username or password") {
		h.t.Errorf("a wrong password got %d %.300s", code, body)
	}
	if code, body := u.do(h, app.URL, password, u.write); code/100 != 2 {
		h.t.Fatalf("%s: %d %.500s", u.write.path, code, body)
	}
	before := h.containers(name + "-web")
	h.must(h.home, "restart", "-a", name+"-web")
	h.await("a new container has the data", 2*time.Minute, func() string {
		if h.containers(name+"-web") == before {
			return "the old container still runs"
		}
		if code, body := u.do(h, app.URL, password, u.read); code != 200 || !strings.Contains(body, "kept") {
			return http.StatusText(code) + ": " + body
		}
		return ""
	})
}

// watchSetup visits the setup page until stop is called, which fails the test if the page was ever open.
func (u templateUse) watchSetup(h *host, url string) (stop func()) {
	if u.setup == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(h.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for tick, last := time.Tick(100*time.Millisecond), false; !last; <-tick {
			last = ctx.Err() != nil
			code, body := templateUse{}.do(h, url, "", exchange{"GET", u.setup, ""})
			if strings.Contains(body, u.open) || last && code != http.StatusOK {
				h.t.Errorf("a visitor of the setup page got %d %.300s", code, body)
				return
			}
		}
	}()
	return func() { cancel(); <-done }
}

// do logs in and sends a request. It returns the first response that is not a success, or else the last.
func (u templateUse) do(h *host, url, password string, request exchange) (code int, body string) {
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return h.dial(ctx, h.httpAddr) }}}
	client.Jar, _ = cookiejar.New(nil) // fails only for options
	for _, e := range []exchange{u.login, request} {
		if e.method == "" {
			continue
		}
		req, err := http.NewRequest(e.method, url+e.path, strings.NewReader(strings.ReplaceAll(e.body, "PASSWORD", password)))
		if err != nil {
			h.t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Origin", url)
		if u.login.method == "" {
			req.SetBasicAuth("admin", password)
		}
		resp, err := client.Do(req)
		if err != nil {
			return 0, err.Error()
		}
		text, _ := io.ReadAll(resp.Body) // a part is enough for the caller to fail
		_ = resp.Body.Close()
		if code, body = resp.StatusCode, string(text); code/100 != 2 {
			break
		}
	}
	return code, body
}

// setupStandIn is an image with what the setup jobs of Umami and Uptime Kuma use of these programs. A visitor owns it at
// first, and after GET /claim; GET /reset makes it new. Its socket.io-client makes a request of each event.
const setupStandIn = `FROM paas-test/node24
WORKDIR /app
COPY server.js .
COPY client.js node_modules/socket.io-client/index.js
USER 1001
CMD ["node", "server.js"]
`

const setupStandInServer = `let password = "visitor";
const serve = async (req, res) => {
  const body = JSON.parse(Buffer.concat(await req.toArray()).toString() || "{}");
  const routes = {
    "/claim": () => password = "visitor",
    "/reset": () => password = "umami",
    "/password": () => password,
    "/api/auth/login": () => body.password === password ? {token: "t"} : res.statusCode = 401,
    "/api/me/password": () => password = body.newPassword,
    "/needSetup": () => password === "umami",
    "/setup": () => ({ok: true, msg: (password = body[1], "added")}),
  };
  res.end(JSON.stringify(routes[req.url]?.() ?? null));
};
for (const port of [3000, 3001]) require("node:http").createServer(serve).listen(port);
`

const setupStandInClient = `exports.io = url => ({connected: true, emit(event, ...args) {
  const respond = args.pop();
  fetch(url + "/" + event, {method: "POST", body: JSON.stringify(args)}).then(r => r.json()).then(respond);
}});
`

// TestTemplatesNoticeAnotherOwner runs the setup jobs against a stand-in. It does not show that the real programs work.
func TestTemplatesNoticeAnotherOwner(t *testing.T) {
	const image = "paas-test/setup-stand-in:1"
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	h, source := newDatabaseHost(t), t.TempDir()
	h.write(source, "Dockerfile", setupStandIn)
	h.write(source, "server.js", setupStandInServer)
	h.write(source, "client.js", setupStandInClient)
	if out, errs, code := h.run(source, "", "env", "DOCKER_BUILDKIT=0", "docker", "build", "-q", "-t", image, "."); code != 0 {
		t.Fatal(out, errs)
	}
	for _, name := range []string{"umami", "uptime-kuma"} {
		dir, url := t.TempDir(), "https://"+name+"-web.localhost"
		file := regexp.MustCompile(`image: \w+/`+name+`:.*`).ReplaceAllString(h.must(dir, "templates", name), "image: "+image)
		file = "name: " + name + "\n" + file
		h.write(dir, "compose.yaml", file)
		for range 2 {
			out, errs, code := h.paas(dir, "apply", "--yes")
			hint := regexp.MustCompile(`logs \S+ -a \S+`).FindString(errs)
			if code == 0 || hint == "" {
				t.Fatalf("%s with another owner: exit %d\n%s%s", name, code, out, errs)
			}
			h.await("the log has the cause", 20*time.Second, func() string {
				if out, errs, _ := h.paas(dir, strings.Fields(hint)...); !strings.Contains(out, "Someone else has") {
					return "paas " + hint + ": " + out + errs
				}
				return ""
			})
		}
		if out := h.must(dir, "plan"); !strings.Contains(out, "maintenance page until setup") {
			t.Errorf("%s is open after a failed setup:\n%s", name, out)
		}
		h.must(dir, "exec", "-a", name+"-web", "--", "node", "-e", `fetch("http://127.0.0.1:3000/reset")`)
		h.must(dir, "apply", "--yes")
		h.serves(url+"/password", strings.TrimSpace(h.must(dir, "config", "get", "ADMIN_PASSWORD", "-a", name+"-setup")))

		h.serves(url+"/claim", "visitor") // as after a change of the password
		h.write(dir, "compose.yaml", strings.Replace(file, "      ADMIN_PASSWORD:", "      RELEASE: next\n      ADMIN_PASSWORD:", 1))
		before := h.must(dir, "jobs", "list", "--json", "-a", name+"-setup")
		h.must(dir, "apply", "--yes")
		if after := h.must(dir, "jobs", "list", "--json", "-a", name+"-setup"); after == before {
			t.Errorf("the job of %s did not run for the new release: %s", name, after)
		}
	}
}
