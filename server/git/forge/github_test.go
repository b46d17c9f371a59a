package forge_test

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/git/forge"
)

// clientOf returns a GitHub client whose requests go to h, without a network.
func clientOf(t *testing.T, token cluster.Redacted, h http.HandlerFunc) *forge.Client {
	return forge.New(cluster.ForgeGitHub, parse(t, "https://git.test/a/b"), token,
		transport(func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			h(w, r)
			return w.Result(), nil
		}))
}

func TestOnlyTheNewestRunOfAWorkflowCounts(t *testing.T) {
	job := func(id, suite int, name, conclusion string) string {
		return fmt.Sprintf(`{"id": %d, "check_suite": {"id": %d}, "name": %q, "conclusion": %q}`, id, suite, name, conclusion)
	}
	first, other := job(1, 10, "test", "cancelled"), job(2, 20, "lint", "skipped")
	second := job(3, 30, "test", "success") + "," + job(4, 30, "lint", "success")
	bodies := map[string]string{
		"commits/abc/status":     `{}`,
		"commits/abc/check-runs": `{"check_runs": [` + second + "," + other + "," + first + `]}`,
		"actions/runs": `{"workflow_runs": [{"id": 3, "workflow_id": 7, "check_suite_id": 30},
			{"id": 2, "workflow_id": 8, "check_suite_id": 20}, {"id": 1, "workflow_id": 7, "check_suite_id": 10}]}`,
		"actions/runs/1/jobs": `{"jobs": [` + first + `]}`,
		"actions/runs/2/jobs": `{"jobs": [` + other + `]}`,
		"actions/runs/3/jobs": `{"jobs": [` + second + `]}`,
	}
	for denied, want := range map[string]map[string]forge.State{
		"nothing":      {"test": forge.Success, "lint": forge.Failure},
		"check-runs":   {"test": forge.Success, "lint": forge.Failure},
		"actions/runs": {"test": forge.Failure, "lint": forge.Failure},
		"runs":         nil,
	} {
		got, err := clientOf(t, "secret", func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, denied) {
				w.WriteHeader(http.StatusForbidden)
			}
			fmt.Fprint(w, bodies[strings.TrimPrefix(r.URL.Path, "/api/v3/repos/a/b/")])
		}).Checks(t.Context(), "abc", []string{"test", "lint"})
		if !maps.Equal(got, want) || errors.Is(err, forge.ErrChecksDenied) != (want == nil) {
			t.Errorf("with %s denied: %v, %v", denied, got, err)
		}
	}
}

func TestARateLimitPausesItsCredential(t *testing.T) {
	for pause, header := range map[time.Duration]http.Header{
		time.Minute:      {},
		10 * time.Minute: {"Retry-After": {"600"}},
		time.Hour:        {"Retry-After": {"999999"}},
		5 * time.Minute:  {"X-Ratelimit-Remaining": {"0"}, "X-Ratelimit-Reset": {"300"}, "Date": {"Thu, 01 Jan 1970 00:00:00 GMT"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			quota := new(forge.Quota)
			sends := func(token cluster.Redacted) (sent bool) {
				err := clientOf(t, token, func(w http.ResponseWriter, _ *http.Request) {
					sent = true
					maps.Copy(w.Header(), header)
					http.Error(w, `{"message": "rate limit exceeded"}`, http.StatusForbidden)
				}).WithQuota(quota).Probe(t.Context())
				if err == nil || forge.Refused(err) {
					t.Errorf("%v would not be retried", err)
				}
				return sent
			}
			sends("one")
			time.Sleep(pause - time.Second)
			if !sends("two") || sends("one") {
				t.Errorf("%v: exactly the limited token must be paused", header)
			}
			time.Sleep(time.Second)
			if !sends("one") {
				t.Errorf("%v: still paused after %s", header, pause)
			}
		})
	}
}

func TestRepeatedRequestsOfATokenAreConditional(t *testing.T) {
	var conditions []string
	quota := new(forge.Quota)
	for _, token := range []cluster.Redacted{"one", "one", "two"} {
		check(t, clientOf(t, token, func(w http.ResponseWriter, r *http.Request) {
			conditions = append(conditions, r.Header.Get("If-None-Match"))
			if r.Header.Get("If-None-Match") != "" {
				w.WriteHeader(http.StatusNotModified)
				return
			}
			w.Header().Set("ETag", `"1"`)
			fmt.Fprint(w, `{"full_name": "a/b"}`)
		}).WithQuota(quota).Probe(t.Context()))
	}
	if !slices.Equal(conditions, []string{"", `"1"`, ""}) {
		t.Errorf("If-None-Match was %q", conditions)
	}
}

func TestALimitWithoutATimeBacksOffUntilASuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var minutes []int
		began := time.Now()
		client := clientOf(t, "one", func(w http.ResponseWriter, _ *http.Request) {
			if minutes = append(minutes, int(time.Since(began).Minutes())); len(minutes) != 4 {
				http.Error(w, `{"message": "secondary rate limit"}`, http.StatusForbidden)
			}
		})
		for range 11 {
			_ = client.Probe(t.Context())
			time.Sleep(time.Minute)
		}
		if !slices.Equal(minutes, []int{0, 1, 3, 7, 8, 9}) {
			t.Errorf("requests were sent at the minutes %v", minutes)
		}
	})
}
