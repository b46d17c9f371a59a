package registries

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"paas/builder"
	"paas/internal/testutil/testregistry"
	"paas/server/control/outgoing"
)

func localReader(repository string) *Reader {
	return newReader(repository, outgoing.Guard{Inside: true}, outgoing.Guard{})
}

func TestAReaderLogsInAndFollowsPages(t *testing.T) {
	registry, tags := testregistry.New(t), []string{"1", "2", "3", "4", "5"}
	var digest string
	for _, tag := range tags {
		_, digest = registry.Push("private/app:"+tag, testregistry.Image{Files: map[string]string{"version": tag}})
	}
	r := localReader(registry.Host + "/private/app")
	if _, err := r.Tags(t.Context()); err == nil || !strings.Contains(err.Error(), "paas registry login") {
		t.Errorf("without a login: %v", err)
	}
	r.login = builder.Login{Username: testregistry.Username, Password: testregistry.Password}
	if got, err := r.Tags(t.Context()); err != nil || !slices.Equal(got, tags) {
		t.Errorf("the tags are %v, %v", got, err)
	}
	if got, err := r.Digest(t.Context(), "5"); err != nil || got != digest {
		t.Errorf("the digest is %s, %v", got, err)
	}
	if _, err := r.Digest(t.Context(), "6"); !errors.Is(err, ErrNotFound) {
		t.Errorf("a missing tag: %v", err)
	}
	registry.SetRateLimited(true)
	if _, err := r.Digest(t.Context(), "5"); !errors.Is(err, ErrRateLimited) {
		t.Errorf("at the rate limit: %v", err)
	}
}

func TestARegistryCannotSendAReaderToAnotherPortOfTheServer(t *testing.T) {
	var reached atomic.Bool
	other := httptest.NewUnstartedServer(http.NotFoundHandler())
	other.Config.ConnState = func(net.Conn, http.ConnState) { reached.Store(true) }
	other.Start()
	defer other.Close()
	for _, target := range []string{other.URL, strings.Replace(other.URL, "http:", "https:", 1)} {
		for _, status := range []int{http.StatusUnauthorized, http.StatusTemporaryRedirect} {
			registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("WWW-Authenticate", `Bearer realm="`+target+`"`)
				w.Header().Set("Location", target)
				w.WriteHeader(status)
			}))
			if _, err := localReader(registry.Listener.Addr().String() + "/app").Tags(t.Context()); err == nil || reached.Load() {
				t.Errorf("%d with %s: %v; reached: %v", status, target, err, reached.Load())
			}
			registry.Close()
		}
	}
}
