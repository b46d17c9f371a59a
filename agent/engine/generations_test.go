package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/docker/docker/api"
	"github.com/docker/docker/api/types/versions"
)

// generation is a Docker release, with the API versions that its /version reports.
type generation struct{ engine, newest, oldest string }

var (
	docker20 = generation{"20.10.24", "1.41", "1.12"}
	docker27 = generation{"27.5.1", "1.47", "1.24"}
	docker29 = generation{"29.0.0", "1.52", "1.44"}
)

// socket is the address on which one engine after the other listens.
type socket struct {
	*httptest.Server
	now    atomic.Pointer[generation]
	speaks atomic.Pointer[string] // the version of the last request that was understood
}

func newSocket(t *testing.T, first generation) *socket {
	s := &socket{}
	s.now.Store(&first)
	s.Server = httptest.NewServer(s)
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	t.Setenv("DOCKER_HOST", "tcp://"+s.Listener.Addr().String())
	t.Setenv("DOCKER_CONTEXT", "")
	return s
}

// exchange ends an engine, and all its connections with it, for the next one.
func (s *socket) exchange(next generation) {
	s.now.Store(&next)
	s.CloseClientConnections()
}

var versioned = regexp.MustCompile(`^/v(1\.\d+)(/.*)$`)

func (s *socket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g := s.now.Load()
	w.Header().Set("Api-Version", g.newest)
	w.Header().Set("Server", "Docker/"+g.engine+" (linux)")
	w.Header().Set("Content-Type", "application/json")
	in := versioned.FindStringSubmatch(r.URL.Path)
	refuse := func(format string, args ...any) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = fmt.Fprintf(w, `{"message":"`+format+`"}`+"\n", args...)
	}
	switch {
	case in == nil: // /_ping
		_, _ = io.WriteString(w, "OK")
		return
	case versions.LessThan(in[1], g.oldest):
		refuse("client version %s is too old. Minimum supported API version is %s, please upgrade your client to a newer version", in[1], g.oldest)
		return
	case versions.GreaterThan(in[1], g.newest):
		refuse("client version %s is too new. Maximum supported API version is %s", in[1], g.newest)
		return
	}
	s.speaks.Store(&in[1])
	if in[2] == "/events" {
		w.WriteHeader(http.StatusOK)
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
		return
	}
	_, _ = io.WriteString(w, "[]")
}

// Docker is upgraded or downgraded while the agent runs.
func TestAnExchangedEngineIsUnderstood(t *testing.T) {
	for _, c := range []struct{ from, to generation }{{docker20, docker29}, {docker29, docker27}, {docker29, docker20},
		{docker20, docker27}} {
		t.Run(c.from.engine+" to "+c.to.engine, func(t *testing.T) {
			s := newSocket(t, c.from)
			d, err := NewDocker("c0ffee")
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = d.Close() }()
			connected, ended := make(chan struct{}), make(chan error, 1)
			go func() {
				ended <- d.Watch(t.Context(), func() { close(connected) }, func(Event) {})
			}()
			<-connected
			if _, err := d.List(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.exchange(c.to)
			if err := <-ended; !errors.Is(err, ErrDown) {
				t.Errorf("the event stream ends with %v", err)
			}
			if _, err := d.List(t.Context()); err != nil {
				t.Errorf("after the exchange: %v", err)
			}
			want := c.to.newest
			if versions.LessThan(api.DefaultVersion, want) {
				want = api.DefaultVersion
			}
			if got := *s.speaks.Load(); got != want {
				t.Errorf("version %s is spoken, want %s", got, want)
			}
		})
	}
}

// Without an event stream the refusal itself has to be enough: it counts as an engine
// that is away, so that replicas wait, and the next call is understood.
func TestRefusedVersionIsRenegotiated(t *testing.T) {
	for _, c := range []struct{ from, to generation }{{docker20, docker29}, {docker29, docker27}} {
		s := newSocket(t, c.from)
		d, err := NewDocker("c0ffee")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = d.Close() }()
		if _, err := d.List(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.exchange(c.to)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		tries := 0
		for ; ; tries++ {
			_, err := d.List(ctx)
			if err == nil {
				break
			}
			if !errors.Is(err, ErrDown) {
				t.Fatalf("%s to %s: %v", c.from.engine, c.to.engine, err)
			}
		}
		if tries != 1 {
			t.Errorf("%s to %s: %d refusals, want 1", c.from.engine, c.to.engine, tries)
		}
	}
}
