//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

// A release that runs for three seconds goes live, whether it changes code or config. It is rolled back as soon as it
// crashes.
func TestReleaseThatCrashesLaterIsRolledBack(t *testing.T) {
	h := newHost(t)
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "steady")
	h.must(dir, "config", "set", "GREETING=as before")
	h.push(dir)
	const rate, few = 20, 30 // requests per second, and allowed failures: Docker reports the exit within 1.5 s
	for i, deploy := range []func(){
		func() { h.must(dir, "config", "set", "PROBE_CRASH=3s") },
		func() {
			h.write(dir, "Procfile", "web: /probe -crash 3s\n")
			h.commit(dir, "Die later")
			h.push(dir)
		},
	} {
		bad := cluster.ReleaseVersion(i + 2)
		asked := h.load("https://steady.localhost/", "greeting=as before", rate)
		began := time.Now()
		deploy()
		live := time.Now()
		h.await("v1 serves again", 20*time.Second, func() string {
			var app struct {
				Current int `json:"current"`
				Healthy int `json:"healthy"`
			}
			h.into(&app, dir, "status")
			if app.Current != 1 || app.Healthy != 1 {
				return fmt.Sprintf("%+v", app)
			}
			return ""
		})
		t.Logf("%s was live after %v, v1 served again %v later", bad, live.Sub(began).Round(10*time.Millisecond),
			time.Since(live).Round(10*time.Millisecond))
		mark := asked.mark()
		h.await("v1 answers", 10*time.Second, func() string { return asked.atLeast(mark, rate) })
		failed := 0
		asked.stopButFor(t, func(failure) bool { failed++; return failed <= few })
		out, errs, _ := h.paas(dir, "status")
		contains(t, "status", out+errs, bad.String()+" crashed after going live", "exited with code 3")
		contains(t, "events", h.must(dir, "events"), bad.String()+" crashed after going live", "rolled back to v1")
		if config := h.must(dir, "config"); strings.Contains(config, "PROBE_CRASH") {
			t.Errorf("the config that made it die is still there:\n%s", config)
		}
		if said, errs, code := h.paas(dir, "rollback", "--yes"); code != 5 {
			t.Errorf("a rollback without a version: exit %d\n%s%s", code, said, errs)
		}
	}
}
