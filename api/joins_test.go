package api_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	. "paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/internal/testutil/await"
)

// Whatever address a server was reached at, it is known by its certificate: what it is
// asked is for "paas".
func TestClientsThatKnowTheAuthorityNameNoAddress(t *testing.T) {
	hosts := make(chan string, 1)
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hosts <- r.Host
		w.WriteHeader(http.StatusTeapot)
	}))
	defer s.Close()
	c := openClient(t, ClientConfig{URL: s.URL, TLS: s.Client().Transport.(*http.Transport).TLSClientConfig})
	_, _ = c.Apps(t.Context()) // both are refused
	if got := await.Receive(t, "a question", hosts); got != rest.PinnedHost {
		t.Errorf("asked for %q", got)
	}
	_, _ = c.Exec(t.Context(), mesh.ExecRequest{App: "blog"}, nil)
	if got := await.Receive(t, "a terminal", hosts); got != rest.PinnedHost {
		t.Errorf("asked for %q", got)
	}
}

// Guessing is slow, whichever secret is guessed at, and who has the right one is
// let in all the same.
func TestGuessedJoinStringsAreThrottled(t *testing.T) {
	s := newServer(t)
	body := func(secret string) string {
		return `{"id":"0123456789ab","secret":"` + secret + `","csr":"eA==","role":"agent","name":"host","zone":"a","address":""}`
	}
	seen := map[int]int{}
	for range 100 {
		res, _ := s.ask(t, http.MethodPost, "/v1/join", "", rest.JSONType, body("wrong"))
		seen[res.StatusCode]++
	}
	if seen[http.StatusUnauthorized] < rest.ThrottleBurst || seen[http.StatusTooManyRequests] < 100-2*rest.ThrottleBurst || len(seen) != 2 {
		t.Errorf("100 guesses were answered %v", seen)
	}
	if res, _ := s.ask(t, http.MethodGet, "/v1/apps", "wrong", "", ""); res.StatusCode != http.StatusTooManyRequests {
		t.Errorf("a wrong token after them: %d", res.StatusCode)
	}
	if res, text := s.ask(t, http.MethodPost, "/v1/join", "", rest.JSONType, body("good")); res.StatusCode != http.StatusOK {
		t.Errorf("the right secret: %d %s", res.StatusCode, text)
	}
}

func TestStrangersCannotSendMuch(t *testing.T) {
	s := newServer(t)
	for name, x := range map[string]struct {
		media, body string
		want        int
	}{
		"large":         {rest.JSONType, `{"secret":"` + strings.Repeat("x", rest.MaxPublicBody) + `"}`, http.StatusRequestEntityTooLarge},
		"a form":        {"application/x-www-form-urlencoded", "a=b", http.StatusUnsupportedMediaType},
		"nothing in it": {rest.JSONType, "{}", http.StatusUnprocessableEntity},
		"another role":  {rest.JSONType, `{"id":"0123456789ab","secret":"good","csr":"eA==","role":"root","name":"h","zone":"a","address":""}`, http.StatusUnprocessableEntity},
	} {
		if res, text := s.ask(t, http.MethodPost, "/v1/join", "", x.media, x.body); res.StatusCode != x.want {
			t.Errorf("%s: got %d %s, want %d", name, res.StatusCode, text, x.want)
		}
	}
}
