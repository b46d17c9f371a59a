package idtoken

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/auth/idtoken/idtokentest"
)

// memoryTransport sends requests to a handler. A nil handler is unreachable.
type memoryTransport struct{ handler http.Handler }

func (m *memoryTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if m.handler == nil {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	m.handler.ServeHTTP(w, r)
	return w.Result(), nil
}

func TestKeysAreCachedAndFollowRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := idtokentest.New("https://ci.example.com")
		network := &memoryTransport{fake}
		v := NewVerifier(nil)
		v.client = func(issuer) (*http.Client, error) { return &http.Client{Transport: network}, nil }
		sign := func() *Token {
			token, err := Parse(cluster.Redacted(fake.Sign("https://apps.example.com", idtokentest.GitHub())))
			if err != nil {
				t.Fatal(err)
			}
			return token
		}
		check := func(step string, token *Token, want string, requests int) {
			t.Helper()
			err := v.Verify(t.Context(), &cluster.CIRule{Issuer: fake.URL}, token)
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) || fake.Requests() != requests {
				t.Errorf("%s: %v after %d requests, want %q after %d", step, err, fake.Requests(), want, requests)
			}
		}
		old := sign()
		check("first token", old, "", 2)
		check("second token", sign(), "", 2)
		fake.Rotate()
		for range 5 {
			check("unknown key, right after a fetch", sign(), "matches no key", 2)
		}
		time.Sleep(refetchInterval)
		check("new key", sign(), "", 4)
		check("withdrawn key", old, "matches no key", 4)
		network.handler = nil
		time.Sleep(keysMaxAge / 2)
		check("short outage", sign(), "", 4)
		time.Sleep(keysMaxAge / 2)
		check("long outage", sign(), "connection refused", 4)
	})
}

func FuzzParse(f *testing.F) {
	f.Add(idtokentest.New("https://ci.example.com").Sign("a", idtokentest.GitLab()))
	f.Add("eyJhbGciOiJSUzI1NiJ9.bnVsbA.AA")
	f.Add("a.b.c")
	rule := &cluster.CIRule{Claims: map[string]string{"project_id": "20", "ref": "x*"}}
	f.Fuzz(func(t *testing.T, text string) {
		token, err := Parse(cluster.Redacted(text))
		if err != nil {
			return
		}
		_ = token.CheckValidity("a", time.Unix(0, 0))
		if shown := token.Job() + token.Repository() + token.Mismatch(rule); strings.ContainsAny(shown, "\n\x1b") {
			t.Errorf("control characters in %q", shown)
		}
	})
}
