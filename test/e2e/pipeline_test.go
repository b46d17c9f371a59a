//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
)

// deployTime limits a deployment that builds and stores a Node image, and runs tests with a database.
const deployTime = 4 * time.Minute

// pipelineApp serves its commit's page and its variables. Its tests are the script "check".
var pipelineApp = map[string]string{
	"Dockerfile": "FROM busybox\nARG MODE\nENV MODE=$MODE\nCOPY check start page /\nCMD [\"sh\", \"/start\"]\n",
	"start": "mkdir /tmp/www && echo \"$(cat /page) stage=$STAGE key=$KEY mail=$MAIL token=$TOKEN\" >/tmp/www/index.html\n" +
		"exec httpd -f -p $PORT -h /tmp/www\n",
	"page":     "first",
	"check":    "echo \"checked with CI=$CI stage=$STAGE mode=$MODE zone=$ZONE\"\n",
	"app.json": `{"env": {"TOKEN": {"generator": "secret"}}}`,
	"paas.toml": "[test]\ncommand = 'sh /check'\nenv = { ZONE = 'test' }\n[review]\nseed = 'echo seeded'\nenv = { MAIL = 'off' }\n" +
		"[deploy]\nrelease = 'echo migrating $STAGE'\n",
}

// wantNoChildren waits until no review app or test app is left, nor their databases, volumes and containers.
func (h *host) wantNoChildren() {
	h.t.Helper()
	h.await("temporary apps are removed", time.Minute, func() string {
		for _, list := range [][]string{{"apps"}, {"databases"}, {"volumes", "--all"}} {
			if out := h.must(h.home, list...); strings.Contains(out, "-test") || strings.Contains(out, "-pr-") || strings.Contains(out, "-br-") {
				return out
			}
		}
		out, _, _ := h.shell(h.home, fmt.Sprintf("docker ps -a --filter label=paas.cluster=%s --format '{{.Names}}'; "+
			"docker volume ls -q --filter label=paas.cluster=%[1]s", h.cluster()))
		if strings.Contains(out, "-test") || strings.Contains(out, "-pr-") || strings.Contains(out, "-br-") {
			return out
		}
		return ""
	})
}

func TestTestStepPromotionAndBranchReview(t *testing.T) {
	t.Parallel()
	h, dir := newHost(t), t.TempDir()
	for name, text := range pipelineApp {
		h.write(dir, name, text)
	}
	h.git(dir, "init", "-q", "-b", "main")
	h.commit(dir, "First")
	h.must(dir, "apps", "create", "staging")
	h.must(dir, "config", "set", "STAGE=staging", "KEY=shared", "MODE=debug")
	contains(t, "push", h.push(dir), "checked with CI=true stage= mode= zone=test", "Tests passed", "migrating staging")

	h.write(dir, "Dockerfile", "FROM busybox AS test\nCOPY failing /check\n"+pipelineApp["Dockerfile"])
	h.write(dir, "failing", "echo 3 examples failed; exit 3")
	h.write(dir, "page", "second")
	if out, errs, code := h.paas(dir, "deploy"); code != 9 || !strings.Contains(out+errs, "3 examples failed") {
		t.Errorf("deploy with failing tests: exit %d\n%s%s", code, out, errs)
	}
	contains(t, "build log", h.must(dir, "builds", "logs"), "3 examples failed", "exited with code 3")
	h.serves("https://staging.localhost/", "first stage=staging")
	h.git(dir, "checkout", "Dockerfile")

	h.must(dir, "apps", "create", "production", "--no-remote")
	h.must(dir, "config", "set", "STAGE=production", "-a", "production")
	h.fails("MODE", "promote", "staging", "production")
	out, errs, _ := h.paas(dir, "promote", "staging", "production", "--anyway")
	contains(t, "promotion", out+errs, "migrating production", "v1 is live")
	var staging, production api.AppInfo
	h.into(&staging, dir, "apps", "info", "-a", "staging")
	h.into(&production, dir, "apps", "info", "-a", "production")
	if production.Release.Image != staging.Release.Image || production.Release.Commit != staging.Release.Commit {
		t.Errorf("production has %+v, staging %+v", production.Release, staging.Release)
	}
	token := func(app string) string { return strings.TrimSpace(h.must(dir, "config", "get", "TOKEN", "-a", app)) }
	h.serves("https://production.localhost/", "first stage=production key= ")
	if len(token("production")) != 64 || token("production") == token("staging") {
		t.Error("production did not get a secret of its own")
	}
	h.fails("paas promote staging production", "rebuild", "-a", "production")

	h.commit(dir, "Second")
	h.git(dir, "push", "paas", "HEAD:refs/heads/new")
	h.must(dir, "reviews", "on", "--inherit", "KEY")
	h.must(dir, "reviews", "create", "--branch", "new")
	h.awaitReview(dir, "branch:new", api.ReviewLive)
	h.serves("https://staging-br-new.localhost/", "second stage= key=shared mail=off")
	h.git(dir, "push", "paas", ":new")
	h.wantNoChildren()
	if logs := h.must(dir, "logs", "--all", "--since", "1h", "-n", "1000"); !strings.Contains(logs, "3 examples failed") || strings.Contains(logs, "[test.1]") {
		t.Errorf("the output of tests must be stored only as that of their build, which is masked:\n%s", logs)
	}
}

// awaitReview waits for a state of a review of the app in dir.
func (h *host) awaitReview(dir, id string, want api.ReviewState, flags ...string) (found api.ReviewInfo) {
	h.t.Helper()
	h.await(fmt.Sprintf("review %s is %s", id, want), deployTime, func() string {
		var list api.ReviewList
		h.into(&list, dir, append([]string{"reviews"}, flags...)...)
		for _, found = range list.Reviews {
			if string(found.ID) == id && found.State == want {
				return ""
			} else if string(found.ID) == id && found.State == api.ReviewFailed {
				h.t.Fatalf("review %s failed: %s", id, found.Reason)
			}
		}
		return fmt.Sprintf("%+v", list)
	})
	return found
}
