package site

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestVisitorsNeverGetProgramsAndSettings(t *testing.T) {
	content := []string{
		"app.js", "data.json", "README.md", "install.sh", "main.go", "Example.java", "site.css", "feed.xml",
		"robots.txt", "ads.txt", "app.json",
		"_downloads/3f2a/plot.py", "assets/main.py", "downloads/fizz.rb", "node_modules/x/dist/x.js",
		".well-known/security.txt", ".well-known/acme-challenge/token",
		"dockerfile/index.html", "docs/procfile/a.html", "include.html", "archive.tar.gz", "notes.bak", "form.php.txt",
	}
	secret := []string{
		"index.php", "wp-config.php", "wp-config.PHP", "wp-config.php.bak", "wp-config.php~", "old/config.php.old.gz",
		"lib/db.inc", "default.aspx", "form.cgi",
		"app.py", "src/settings.py", "config/database.rb", "paas.toml", "Procfile", "procfile", "Dockerfile",
		"Procfile.txt", "docker-compose.yml", "package.json", "requirements.txt",
		"web.config", ".env", ".ENV", ".git/config", ".htpasswd", "docs/.env.production", ".well-known/.env",
		".dockerignore", "assets/mail.php",
	}
	files := map[string]string{"index.html": "home"}
	for _, name := range append(content, secret...) {
		files[name] = "text of " + name
	}
	files["only.php.gz"] = "zipped"
	var said strings.Builder
	h := newStaticHandler(fixture.Root(t, files).FS(), slog.New(slog.NewTextHandler(&said, nil)))
	for _, name := range content {
		if resp := get(h, "/"+name); resp.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", name, resp.Status)
		}
	}
	for _, name := range append(secret, "only.php") {
		if resp := get(h, "/"+name, "Accept-Encoding", "gzip"); resp.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %s", name, resp.Status)
		}
	}
	get(h, "/app.py")
	if n := strings.Count(said.String(), "file=app.py"); n != 1 {
		t.Errorf("the log says %d times that app.py is not served:\n%s", n, said.String())
	}
}

func TestIndexInEverySpelling(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, map[string]string{"Index.HTML": "x", "old/INDEX.HTM": "x", "both/index.html": "x",
		"both/index.htm": "y", "none/a.html": "x"}).FS(), slog.New(slog.DiscardHandler))
	for path, want := range map[string]int{"/": 200, "/old/": 200, "/both/": 200, "/none/": 404} {
		if resp := get(h, path); resp.StatusCode != want ||
			want == 200 && !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") {
			t.Errorf("%s: %s, %s", path, resp.Status, resp.Header.Get("Content-Type"))
		}
	}
}
