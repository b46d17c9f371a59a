package server

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/git/githost"
	"paas/store"
)

const (
	// holdTime is how long a request waits for a leader: an election takes less than a
	// second, on hosts that pause now and then many. Clients wait 30 s for an answer.
	holdTime = 20 * time.Second
	// holdPause is between two tries to reach a leader that does not take a request.
	holdPause = 30 * time.Millisecond
	// replayBytes is how much of a request's body is kept, so that it can be sent to
	// the next leader when the last one did not take it. Only sources and git's packs
	// are larger, and they wait for a word from the leader before they are sent.
	replayBytes = 1 << 20

	// headerNotLeading says of an answer that the request was not looked at.
	headerNotLeading = "Paas-Not-Leading"
	// headerTicket has the store.Ticket of a forwarded request.
	headerTicket = "Paas-Ticket"
)

// forwarder is in front of the API: requests are served by the server that leads, and
// passed on to it by the others, whole, with the caller's own credentials: it is the
// leader that judges them.
type forwarder struct {
	*control.Plane
	book  *control.AddressBook
	local http.Handler
	proxy *httputil.ReverseProxy
}

func newForwarder(c *control.Plane, b *control.AddressBook, local http.Handler, d *mesh.Dialer, log *slog.Logger) *forwarder {
	t := d.Transport("http/1.1", control.PeerDialTime)
	t.ResponseHeaderTimeout = 0 // a change may wait for its turn
	f := &forwarder{Plane: c, book: b, local: local}
	f.proxy = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.Host = "https", r.In.Host
			r.Out.Header.Set(rest.HeaderSource, r.In.RemoteAddr)
		},
		Transport:     &toLeader{Plane: c, transport: t},
		FlushInterval: -1, // answers are streams
		ModifyResponse: func(resp *http.Response) error {
			leader, err := c.Store.State().Node(cluster.NodeID(resp.Request.URL.Host))
			if err != nil {
				return nil // it has not registered yet
			}
			return explainOlderLeader(resp, leader)
		},
		ErrorHandler: refuse,
		ErrorLog:     slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	return f
}

// ServeHTTP implements http.Handler.
func (f *forwarder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id, role, node := control.PeerOf(r)
	passed := node && role == identity.RoleServer && !f.book.IsRemoved(id)
	source := r.Header.Get(rest.HeaderSource)
	r.Header.Del(rest.HeaderSource)
	if source != "" && r.TLS == nil { // the dashboard's, in this process
		r.RemoteAddr = source
	}
	if passed {
		r.RemoteAddr = source
		f.asLeader(w, r)
		return
	}
	if rest.IsLocal(r) {
		f.local.ServeHTTP(w, r)
		return
	}
	at, err := f.AwaitLeader(r.Context(), leaderWait(r))
	switch {
	case err != nil:
		refuse(w, r, err)
	case at.Term != nil:
		f.lead(w, r)
	default:
		f.forward(w, r)
	}
}

// forward passes a request on to the leader, which may respond before an upload has ended.
func (f *forwarder) forward(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).EnableFullDuplex() // only HTTP/1 needs it
	// The proxy closes the body, which over HTTP/1 would wait for a sender that pauses.
	r.Body = io.NopCloser(r.Body)
	f.proxy.ServeHTTP(w, r)
}

// leaderWait returns how long a request may wait for a leader. Git must get the reason before it gives up.
func leaderWait(r *http.Request) time.Duration {
	if strings.HasPrefix(r.URL.Path, githost.PathPrefix) {
		return rest.LeaderWait(r, api.GitSilence-time.Second)
	}
	return rest.LeaderWait(r, holdTime)
}

// lead serves a request here, and has the next leader serve it if this server stopped
// leading before it did anything.
func (f *forwarder) lead(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != "" { // it takes the connection over
		f.local.ServeHTTP(w, r)
		return
	}
	body, err := keepBody(r)
	if err != nil {
		refuse(w, r, cluster.Invalid("body", "the request could not be read").Wrap(err))
		return
	}
	first := r.Clone(r.Context())
	body.attach(first)
	if first.Body == nil {
		first.Body = http.NoBody // handlers may read it
	}
	if try(f.local, w, first) {
		return
	}
	if body.read.Load() { // what is left of it alone is no request
		refuse(w, r, control.ErrNotLeading)
		return
	}
	body.attach(r)
	f.forward(w, r)
}

// refuse answers with err, to git in a form that it shows.
func refuse(w http.ResponseWriter, r *http.Request, err error) {
	var e *cluster.Error
	if strings.HasPrefix(r.URL.Path, githost.PathPrefix) && errors.As(err, &e) {
		githost.WriteError(w, e)
		return
	}
	rest.WriteProblem(w, err, "")
}

// asLeader serves what another server passed on, or says at once that it should look
// for another leader.
func (f *forwarder) asLeader(w http.ResponseWriter, r *http.Request) {
	ticket := store.ParseTicket(r.Header.Get(headerTicket))
	if tenure, _ := f.CurrentTerm(); tenure != nil && !f.Store.Expired(ticket) {
		if r.Header.Get("Upgrade") != "" {
			f.local.ServeHTTP(w, r)
			return
		}
		if try(f.local, w, r.WithContext(store.WithTicket(r.Context(), ticket))) {
			return
		}
	}
	w.Header().Set(headerNotLeading, "1")
	w.WriteHeader(http.StatusServiceUnavailable)
}
