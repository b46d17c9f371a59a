//go:build e2e && faults

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

func TestFaultOldAssetsStayUntilTheyAreWithdrawn(t *testing.T) {
	h := newHost(t)
	wantStatus := func(url string, want int) {
		t.Helper()
		if code, body := h.get(url); code != want {
			t.Errorf("%s: %d %q, want %d", url, code, body, want)
		}
	}
	site, project := t.TempDir(), t.TempDir()
	compose := "{name: shop, services: {web: {build: web, ports: ['80'], x-paas: {assets: %s}}}}"
	h.write(project, "compose.yaml", fmt.Sprintf(compose, "/www/assets"))
	h.write(project, "web/Dockerfile", "FROM busybox\nCOPY . /www\nCMD [\"httpd\", \"-f\", \"-h\", \"/www\"]\n")
	h.must(site, "apps", "create", "site", "--no-remote")
	for _, hash := range []string{"3f9a1c7e", "8b2d4e60"} {
		for _, dir := range []string{site, filepath.Join(project, "web")} {
			if err := os.RemoveAll(filepath.Join(dir, "assets")); err != nil {
				t.Fatal(err)
			}
			h.write(dir, "index.html", hash)
			h.write(dir, "assets/app-"+hash+".js", hash)
		}
		h.must(site, "deploy", ".", "-a", "site")
		h.must(project, "apply", "--yes")
	}
	wantStatus("https://site.localhost/assets/app-3f9a1c7e.js", http.StatusOK)
	wantStatus("https://shop-web.localhost/assets/app-3f9a1c7e.js", http.StatusOK)

	h.write(site, "paas.toml", "[deploy]\nassets = 'none'\n")
	h.must(site, "deploy", ".", "-a", "site")
	h.write(project, "compose.yaml", fmt.Sprintf(compose, "none"))
	h.must(project, "apply", "--yes")
	for _, app := range []string{"site", "shop-web"} {
		wantStatus("https://"+app+".localhost/assets/app-3f9a1c7e.js", http.StatusNotFound)
		wantStatus("https://"+app+".localhost/assets/app-8b2d4e60.js", http.StatusOK)
	}
}

func TestFaultTheBusiestClientIsListedAndBlocked(t *testing.T) {
	h := newHost(t)
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "blog")
	h.push(dir)
	for range 20 {
		h.serves("https://blog.localhost/", "version=v1")
	}
	h.prints("127.0.0.1", "traffic", "clients", "-a", "blog")
	h.prints("Go-http-client", "traffic", "clients", "--agents", "-a", "blog")
	for _, verb := range []struct {
		name string
		want int
	}{{"block", http.StatusForbidden}, {"unblock", http.StatusOK}} {
		h.must(dir, "traffic", verb.name, "--agent", "go-http")
		if code, _ := h.get("https://blog.localhost/"); code != verb.want {
			t.Errorf("after %s, the status is %d", verb.name, code)
		}
	}
}

func TestFaultADataDirectoryBehindALinkAcceptsPushes(t *testing.T) {
	h := placeHost(t)
	if err := os.Symlink(t.TempDir(), h.data); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.purge)
	h.start()
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "moved")
	h.push(dir)
	h.serves("https://moved.localhost/", "version=v1")
}
