//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"
)

// pageDockerfile describes an app whose page shows its version, its variables and the file in its volume.
func pageDockerfile(version string) string {
	return `FROM busybox:latest
RUN mkdir /www && ln -s /data/note /www/note
CMD ["sh", "-c", "echo ` + version + ` [$GREETING] [$SMTP_URL] > /www/index.html; trap exit TERM; httpd -f -p $PORT -h /www & wait"]
`
}

func TestAProjectOfExistingAppsGetsAStagingEnvironment(t *testing.T) {
	t.Parallel()
	h, dir := newServiceHost(t), t.TempDir()
	prints := func(want string, args ...string) {
		t.Helper()
		stdout, stderr, code := h.paas(dir, args...)
		t.Logf("paas %s\n%s%s", strings.Join(args, " "), stdout, stderr)
		if code != 0 || !strings.Contains(stdout+stderr, want) {
			t.Fatalf("exit code %d, want 0 and %q", code, want)
		}
	}
	serves := func(url, want string) {
		t.Helper()
		h.await(url+" has "+want, time.Minute, func() string { return ask(h.client, "https://"+url, want) })
	}
	h.write(dir, "Dockerfile", pageDockerfile("one"))
	h.must(dir, "apps", "create", "web", "--no-remote")
	h.must(dir, "volumes", "create", "data", "-a", "web")
	h.must(dir, "volumes", "attach", "data", "/data", "-a", "web")
	h.must(dir, "deploy", "-a", "web")
	h.must(dir, "exec", "-a", "web", "web.1", "--", "sh", "-c", "echo from production > /data/note")

	prints("created project shop", "projects", "create", "shop", "--adopt", "web")
	prints("", "config", "set", "-p", "shop", "NAME=shop", "GREETING:=hello ${NAME}", "SMTP_URL=smtp://mail.example.org")
	serves("web.localhost/", "one [hello shop] [smtp://mail.example.org]")
	prints("shop", "config", "-a", "web")
	prints("web", "status", "-p", "shop")
	prints("", "logs", "--project", "shop")

	prints("SMTP_URL", "projects", "clone", "shop", "staging", "--copy-data", "--inherit", "NAME,GREETING", "--yes")
	serves("shop-staging-web.localhost/", "one [hello shop] []")
	serves("shop-staging-web.localhost/note", "from production")
	h.must(dir, "exec", "-a", "shop-staging-web", "web.1", "--", "sh", "-c", "echo from staging > /data/note")
	serves("shop-staging-web.localhost/note", "from staging")

	h.write(dir, "Dockerfile", pageDockerfile("two"))
	h.must(dir, "deploy", "-a", "shop-staging-web")
	prints("variable SMTP_URL", "projects", "diff", "shop-staging", "shop")
	prints("", "promote", "-p", "shop-staging", "shop")
	serves("web.localhost/", "two [hello shop] [smtp://mail.example.org]")
	serves("web.localhost/note", "from production")

	prints("shop-staging", "projects")
	prints("maria", "access", "add", "maria", "--role", "developer", "-p", "shop")
	prints("developer", "access", "-p", "shop-staging")
	prints("protected", "projects", "protect", "shop")
	h.fails("it is protected", "projects", "destroy", "shop", "--confirm", "shop")
	prints("shop-staging", "projects", "destroy", "shop-staging", "--data", "--confirm", "shop-staging")
	serves("web.localhost/note", "from production")
	prints("created shop-staging", "projects", "clone", "shop", "staging", "--yes")
	serves("shop-staging-web.localhost/", "two [] []")
}
