//go:build e2e

package e2e

import (
	"testing"
	"time"
)

func TestTwoAppsShareADomainDuringDeployments(t *testing.T) {
	h := newHost(t)
	domains, dirs := map[string][]string{"front": {"shop.test"}, "back": {"shop.test/api", "--strip"}}, map[string]string{}
	url := func(app string) string { return "https://" + domains[app][0] + "/" }
	var loads []*load
	for _, app := range []string{"back", "front"} {
		dirs[app] = h.repo("probe")
		h.must(dirs[app], "apps", "create", app)
		h.must(dirs[app], "config", "set", "GREETING="+app)
		t.Log(h.must(dirs[app], append([]string{"domains", "add"}, domains[app]...)...))
		h.push(dirs[app])
		h.serves(url(app), "greeting="+app)
		loads = append(loads, h.load(url(app), "greeting="+app, 50))
	}
	for app, dir := range dirs {
		h.must(dir, "config", "set", "GREETING="+app+"-2")
		h.serves(url(app), "greeting="+app+"-2")
	}
	for _, l := range loads {
		h.await("enough requests", 30*time.Second, func() string { return l.atLeast(0, 100) })
		t.Logf("%s: %d requests", l.url, l.stop(t))
	}
	h.must(dirs["back"], "domains", "remove", "shop.test/api")
	h.serves(url("front"), "greeting=front")
}
