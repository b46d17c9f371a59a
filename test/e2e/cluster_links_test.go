//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

// TestLinks runs two apps on one host, and the app "back" on another.
func TestLinks(t *testing.T) {
	t.Parallel()
	f := newFleet(t, plan{kind: "links", servers: 1, agents: 1})
	near, far := f.members[0], f.members[1]
	dir, h := f.repo("probe"), f.through(near)
	for _, app := range []string{"front", "beside", "back"} {
		f.must(f.home, "apps", "create", app)
	}
	f.deployOn(far, dir, "back", "")
	f.deployOn(near, dir, "beside", "")
	f.must(dir, "link", "front", "back")
	f.deployOn(near, dir, "front", "[deploy]\nrelease = \"/probe dial back.internal:80\"\n")
	contains(t, "the release command", f.must(dir, "releases", "output", "-a", "front"), "200 OK")
	contains(t, "link", f.must(dir, "link", "front", "beside"), "BESIDE_URL", "v2 is live")
	contains(t, "a one-off command", f.must(dir, "run", "-a", "front", "/probe", "dial", "beside.internal:8080"), "200 OK")
	h.serves("https://front.localhost/env?key=BACK_URL", "http://back.internal")
	back := cluster.Link{Number: 0}.Address().String()
	for _, network := range []string{"udp", "tcp"} {
		h.serves("https://front.localhost/resolve?name=Back.internal&network="+network, back)
	}
	held := func() {
		t.Helper()
		for _, app := range []string{"back", "beside"} {
			h.serves("https://front.localhost/held?to="+app+".internal:80", "answered by "+app)
		}
	}
	held()

	reaches := func(app, address string) string {
		if code, said := h.get("https://" + app + ".localhost/dial?to=" + address); code != 200 ||
			strings.Contains(said, "HTTP") {
			return fmt.Sprintf("%s to %s: %d %s", app, address, code, said)
		}
		return ""
	}
	refused := func(app, address string) {
		t.Helper()
		if wrong := reaches(app, address); wrong != "" {
			t.Error(wrong)
		}
	}
	refused("beside", back+":80")
	refused("back", back+":80")
	refused("beside", f.healthy("front", 1, 30*time.Second)[0].Observed.Address)
	if _, said, code := f.paas(dir, "apps", "destroy", "back", "--confirm", "back"); code == 0 ||
		!strings.Contains(said, "front") {
		t.Errorf("the end of a linked app: exit %d\n%s", code, said)
	}

	near.end(syscall.SIGTERM)
	far.end(syscall.SIGKILL)
	far.start()
	near.start()
	f.await("new connections", 30*time.Second, func() string {
		return ask(h.client, "https://front.localhost/dial?to=back.internal:80", "200 OK")
	})
	held()

	f.allUp(30 * time.Second)
	f.deployOn(near, dir, "back", "")
	h.serves("https://front.localhost/dial?to=back.internal:80", "200 OK")
	h.serves("https://front.localhost/held?to=beside.internal:80", "answered by beside")
	f.must(dir, "unlink", "front", "back")
	f.await("the host learns of the unlink", 10*time.Second, func() string { return reaches("front", back+":80") })
}

// deployOn deploys dir to one host, with more lines in its paas.toml.
func (f *fleet) deployOn(m *member, dir, app, more string) {
	f.t.Helper()
	f.write(dir, "paas.toml", more+"[process.web]\nconstraints = [\"name="+m.name+"\"]\n")
	f.must(dir, "deploy", ".", "-a", app)
}
