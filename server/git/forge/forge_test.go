package forge_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
)

type fixture struct {
	*forge.Client
	kind    cluster.Forge
	server  *forgetest.Server
	project *forgetest.Project
}

func newFixture(t *testing.T, kind cluster.Forge) fixture {
	s := forgetest.New(t, kind)
	p := s.Project(map[cluster.Forge]string{cluster.ForgeGitHub: "team/shop", cluster.ForgeGitLab: "group/team/shop"}[kind])
	return fixture{forge.New(kind, parse(t, p.URL), forgetest.Token, http.DefaultTransport), kind, s, p}
}

func eachForge(t *testing.T, test func(*testing.T, fixture)) {
	for _, kind := range []cluster.Forge{cluster.ForgeGitHub, cluster.ForgeGitLab} {
		t.Run(string(kind), func(t *testing.T) { test(t, newFixture(t, kind)) })
	}
}

func parse(t *testing.T, text string) *url.URL {
	u, err := url.Parse(text)
	check(t, err)
	return u
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestAPIURLs(t *testing.T) {
	for _, c := range []struct {
		kind        cluster.Forge
		clone, want string
	}{
		{cluster.ForgeGitHub, "https://github.com/team/shop.git", "https://api.github.com/repos/team/shop"},
		{cluster.ForgeGitHub, "https://git.example.com/team/shop", "https://git.example.com/api/v3/repos/team/shop"},
		{cluster.ForgeGitLab, "https://git.example.com/a/b/shop.git", "https://git.example.com/api/v4/projects/a%2Fb%2Fshop"},
		{cluster.ForgeGitea, "https://git.example.com/team/shop.git", "https://git.example.com/api/v1/repos/team/shop"},
		{cluster.ForgeGitea, "https://example.com/git/team/shop.git", "https://example.com/git/api/v1/repos/team/shop"},
	} {
		var got string
		err := forge.New(c.kind, parse(t, c.clone), "", transport(func(r *http.Request) (*http.Response, error) {
			got = r.URL.String()
			return nil, errors.New("not sent")
		})).Probe(t.Context())
		if err == nil || got != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.clone, got, err, c.want)
		}
	}
}

func TestPullRequestsAreCompleteOrAnError(t *testing.T) {
	eachForge(t, func(t *testing.T, f fixture) {
		ref := map[cluster.Forge]string{cluster.ForgeGitHub: "refs/pull/%d/head", cluster.ForgeGitLab: "refs/merge-requests/%d/head"}[f.kind]
		var want []forge.PullRequest
		for n := 1; n <= 120; n++ {
			want = append(want, forge.PullRequest{Number: n, Title: "<b>title", Author: "ann", URL: "https://example.com/1",
				Branch: "topic", Commit: fmt.Sprintf("%040d", n), BaseBranch: "main", Ref: fmt.Sprintf(ref, n)})
		}
		f.project.SetPullRequests(want...)
		f.server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Get("page") == "2" { // number 1 closes, which moves number 51 to the first page
				f.project.SetPullRequests(want[1:]...)
			}
			return false
		})
		if got, err := f.PullRequests(t.Context()); err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %d requests, %v", len(got), err)
		}
		f.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Get("page") == "3" {
				w.WriteHeader(http.StatusBadGateway)
			}
			return r.URL.Query().Get("page") == "3"
		})
		if got, err := f.PullRequests(t.Context()); err == nil || got != nil || forge.Refused(err) {
			t.Fatalf("with a failed page: got %d requests, %v", len(got), err)
		}
	})
}

func TestStatusesArePostedAndRead(t *testing.T) {
	eachForge(t, func(t *testing.T, f fixture) {
		for _, state := range []forge.State{forge.Pending, forge.Pending, forge.Failure, forge.Success} {
			check(t, f.PostStatus(t.Context(), "abc", forge.Status{Context: "ci", State: state, Description: strings.Repeat("ä", 200)}))
			got, err := f.Checks(t.Context(), "abc", []string{"ci", "absent"})
			if err != nil || !maps.Equal(got, map[string]forge.State{"ci": state}) {
				t.Fatalf("after %s: got %v, %v", state, got, err)
			}
		}
	})
}

func TestGitHubCheckRunsOfOneNameMustAllPass(t *testing.T) {
	f := newFixture(t, cluster.ForgeGitHub)
	for _, run := range [][2]string{{"a", "success"}, {"a", "neutral"}, {"d", "skipped"}, {"b", ""}, {"b", "success"}, {"c", "timed_out"}, {"c", ""}} {
		f.project.AddCheckRun("abc", run[0], run[1])
	}
	got, err := f.Checks(t.Context(), "abc", []string{"a", "b", "c", "d"})
	want := map[string]forge.State{"a": forge.Success, "b": forge.Pending, "c": forge.Failure, "d": forge.Failure}
	if err != nil || !maps.Equal(got, want) {
		t.Fatalf("got %v, %v", got, err)
	}
}

func TestHooksAreCreatedAndDeleted(t *testing.T) {
	eachForge(t, func(t *testing.T, f fixture) {
		id, err := f.CreateHook(t.Context(), "https://example.com/hook", "secret")
		check(t, err)
		h := f.project.Hooks()[0]
		if h.ID != id || h.Secret != "secret" || !slices.Contains(h.Events, "pull_request") && !slices.Contains(h.Events, "merge_requests_events") {
			t.Fatalf("got %+v", h)
		}
		for _, want := range []bool{true, false} {
			if exists, err := f.HasHook(t.Context(), id); err != nil || exists != want {
				t.Fatalf("exists: got %t, %v", exists, err)
			}
			check(t, f.DeleteHook(t.Context(), id))
		}
	})
}

func TestRedirectsKeepTheMethodAndTheHost(t *testing.T) {
	f, other := newFixture(t, cluster.ForgeGitHub), forgetest.New(t, cluster.ForgeGitHub)
	other.Intercept(func(http.ResponseWriter, *http.Request) bool {
		t.Error("the other host got a request")
		return true
	})
	for _, to := range []string{f.server.URL, other.URL} {
		f.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			old := strings.Contains(r.URL.Path, "/old/")
			if old {
				http.Redirect(w, r, to+strings.Replace(r.URL.Path, "/old/", "/shop/", 1), http.StatusMovedPermanently)
			}
			return old
		})
		client := forge.New(f.kind, parse(t, f.server.URL+"/team/old.git"), forgetest.Token, http.DefaultTransport)
		err := client.PostStatus(t.Context(), "abc", forge.Status{Context: to, State: forge.Success})
		if posted := f.project.Status("abc", to).State == forge.Success; posted != (to == f.server.URL) || posted != (err == nil) {
			t.Errorf("redirect to %s: posted %t, %v", to, posted, err)
		}
	}
}

func TestErrorsHideTheToken(t *testing.T) {
	f := newFixture(t, cluster.ForgeGitHub)
	f.server.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"message": "no token `+forgetest.Token+`"}`)
		return true
	})
	if err := f.Probe(t.Context()); !forge.Refused(err) || strings.Contains(err.Error(), forgetest.Token) {
		t.Fatalf("got %v", err)
	}
}

func TestVerify(t *testing.T) {
	// HMAC-SHA256 test case 2 of RFC 4231.
	const body, secret, sum = "what do ya want for nothing?", "Jefe", "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
	for _, c := range []struct {
		name, value string
		want        error
	}{
		{"X-Hub-Signature-256", "sha256=" + sum, nil}, {"X-Gitea-Signature", sum, nil}, {"X-Forgejo-Signature", sum, nil},
		{"X-Gitlab-Token", secret, nil}, {"X-Gitlab-Token", "Jef", forge.ErrSignature}, {"X-Gitea-Signature", sum[:32], forge.ErrSignature},
		{"X-Hub-Signature-256", "sha256=" + sum + "z", forge.ErrSignature}, {"X-Hub-Signature", "sha1=00", forge.ErrUnsigned},
	} {
		if err := forge.Verify(http.Header{c.name: {c.value}}, strings.NewReader(body), secret); err != c.want {
			t.Errorf("%s: %s: got %v, want %v", c.name, c.value, err, c.want)
		}
	}
}

func TestVerifyAcceptsTheSigningTokenOfGitLab(t *testing.T) {
	secret := forge.NewSecret()
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret.Reveal(), "whsec_"))
	check(t, err)
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("7.1700000000.{}"))
	header := http.Header{"Webhook-Id": {"7"}, "Webhook-Timestamp": {"1700000000"},
		"Webhook-Signature": {"v1,b2xk v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))}}
	for body, want := range map[string]error{"{}": nil, "[]": forge.ErrSignature} {
		if err := forge.Verify(header, strings.NewReader(body), secret); err != want {
			t.Errorf("%s: got %v, want %v", body, err, want)
		}
	}
}

func FuzzVerify(f *testing.F) {
	f.Add("sha256=00", []byte("{}"))
	f.Fuzz(func(t *testing.T, signature string, body []byte) {
		valid := forgetest.Signature("secret", body)
		if err := forge.Verify(valid, bytes.NewReader(body), "secret"); err != nil {
			t.Fatal(err)
		}
		err := forge.Verify(http.Header{"X-Hub-Signature-256": {signature}}, bytes.NewReader(body), "secret")
		if err == nil && !strings.HasSuffix(valid.Get("X-Hub-Signature-256"), strings.ToLower(signature)) {
			t.Fatalf("%q was accepted", signature)
		}
	})
}

func TestOnlyPeopleWhoCanPushHaveWriteAccess(t *testing.T) {
	eachForge(t, func(t *testing.T, f fixture) {
		users := []forgetest.Member{{ID: 1, Name: "writer", Writes: true}, {ID: 2, Name: "reader"},
			{ID: 3, Name: "updates", Writes: true, Bot: true}, {ID: 4, Name: "stranger"}}
		var pulls []forge.PullRequest
		for i, u := range users {
			pulls = append(pulls, forge.PullRequest{Number: i + 1, Author: u.Name, AuthorID: u.ID, Bot: u.Bot})
		}
		f.project.SetMembers(users[:3]...)
		f.project.SetPullRequests(pulls...)
		pulls, err := f.PullRequests(t.Context())
		check(t, err)
		for i, want := range []forge.Access{forge.AccessWrite, forge.AccessRead, forge.AccessBot, forge.AccessRead} {
			if got, err := f.AuthorAccess(t.Context(), pulls[i]); got != want || err != nil {
				t.Errorf("%s: got %d, %v; want %d", pulls[i].Author, got, err, want)
			}
		}
		for _, token := range []cluster.Redacted{"", "revoked"} {
			got, err := forge.New(f.kind, parse(t, f.project.URL), token, http.DefaultTransport).AuthorAccess(t.Context(), pulls[0])
			if got != forge.AccessUnknown || err == nil {
				t.Errorf("with the token %q: got %d, %v", token.Reveal(), got, err)
			}
		}
	})
}
