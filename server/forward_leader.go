package server

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store"
)

const (
	// lateTime is how long a former leader may take to respond to a request that may have changed something. It may only
	// have paused.
	lateTime = 5 * time.Second
	// electionTime is how long a request whose connection broke waits for the end of its leader's term.
	electionTime = 3 * time.Second
)

// toLeader is the forwarder's http.RoundTripper.
type toLeader struct {
	*control.Plane
	transport http.RoundTripper
}

// RoundTrip sends a request to the leader, and again to the next one if it was not
// taken.
func (t *toLeader) RoundTrip(req *http.Request) (*http.Response, error) {
	body, err := keepBody(req)
	if err != nil {
		return nil, cluster.Invalid("body", "the request could not be read").Wrap(err)
	}
	hold, cancel := context.WithTimeout(req.Context(), holdTime)
	defer cancel()
	for {
		at, err := t.AwaitLeader(hold, leaderWait(req))
		if err != nil {
			return nil, err
		}
		id := at.Other
		if at.Term != nil {
			id = t.Self // it leads by now: the same way, through its own port
		}
		out := req.Clone(req.Context())
		out.URL.Host = string(id)
		body.attach(out)
		var ticket store.Ticket
		if !safe(req.Method) && body.stream == nil { // an upload is never repeated, and may outlast a term
			ticket = t.Store.NewTicket()
		}
		resp, err := t.send(out, at, ticket)
		if resp != nil {
			return resp, nil
		}
		if !body.mayRepeat(req, err) {
			return nil, unanswered(req, id, err)
		}
		if wait.Sleep(hold, holdPause) != nil {
			return nil, unanswered(req, id, &mesh.NotSentError{Err: err})
		}
	}
}

// send makes one attempt. Its error is a *mesh.NotSentError if the request has not changed the state, and never will.
func (t *toLeader) send(req *http.Request, at control.Leader, ticket store.Ticket) (*http.Response, error) {
	req.Header.Set(headerTicket, ticket.String())
	ctx, end := context.WithCancel(req.Context())
	var decided atomic.Bool // by a response, or by the end of a term in which the ticket was not used
	go func() {
		defer end()
		if !t.awaitSuccessor(ctx, at) || safe(req.Method) { // the next leader is asked the same
			return
		}
		late, cancel := context.WithTimeout(ctx, lateTime)
		defer cancel()
		if !t.Store.Unused(late, ticket) || decided.Swap(true) {
			<-late.Done()
		}
	}()
	resp, err := t.roundTrip(req.WithContext(ctx))
	unused := decided.Swap(true)
	if err == nil && !unused && resp.Header.Get(headerNotLeading) == "" {
		given := resp.Body                                   // for a terminal, httputil.ReverseProxy takes it out of resp
		context.AfterFunc(ctx, func() { _ = given.Close() }) // the reader is told already
		return resp, nil
	}
	end()
	if err == nil {
		_ = resp.Body.Close() // nothing is read from it
	} else if _, unsent := errors.AsType[*mesh.NotSentError](err); unsent || !unused && !t.awaitUnused(req.Context(), ticket) {
		return nil, err
	}
	return nil, &mesh.NotSentError{Err: control.ErrNotLeading}
}

// roundTrip returns when the request's context ends. The transport alone would first wait for a Read of the body, whose sender
// may in turn wait for the response.
func (t *toLeader) roundTrip(req *http.Request) (*http.Response, error) {
	type result struct {
		resp *http.Response
		err  error
	}
	results := make(chan result)
	go func() {
		resp, err := t.transport.RoundTrip(req)
		select {
		case results <- result{resp, err}:
		case <-req.Context().Done():
			if err == nil {
				_ = resp.Body.Close() // the transport no longer owns an upgraded connection
			}
		}
	}()
	select {
	case r := <-results:
		return r.resp, r.err
	case <-req.Context().Done():
		return nil, context.Cause(req.Context())
	}
}

// awaitUnused reports whether a leader whose connection broke is replaced soon, without having used a ticket.
func (t *toLeader) awaitUnused(ctx context.Context, ticket store.Ticket) bool {
	ctx, cancel := context.WithTimeout(ctx, electionTime)
	defer cancel()
	return t.Store.Unused(ctx, ticket)
}

// awaitSuccessor returns true when another server than at is known to lead, or none is for holdTime: a leader that fell
// silent, with its host or its network, will not respond. It returns false if ctx ends first.
func (t *toLeader) awaitSuccessor(ctx context.Context, at control.Leader) bool {
	for was := at.Other; wait.For(ctx, at.Changed); {
		now, err := t.AwaitLeader(ctx, holdTime)
		if err != nil || now.Other != was {
			return true
		}
		at = now // it leads on: what it lost was only for a moment
	}
	return false
}

// unanswered says what became of a request that the leader did not answer.
func unanswered(req *http.Request, leader cluster.NodeID, err error) error {
	if req.Context().Err() != nil {
		return req.Context().Err()
	}
	e := cluster.Errorf(cluster.KindUnavailable, "leader_lost", "the request got no response").
		Because("the leader, server %s, did not respond", leader).Wrap(err)
	var unsent *mesh.NotSentError
	if errors.As(err, &unsent) || safe(req.Method) {
		return e.WithHint("try again")
	}
	e.Code = "outcome_unknown"
	return e.WithHint("the change may or may not have been applied: check before you try again")
}

// safe methods change nothing.
func safe(method string) bool { return method == http.MethodGet || method == http.MethodHead }

// keptBody hands the same body to one try after the other.
type keptBody struct {
	kept   []byte        // all of it, if it is small
	stream io.ReadCloser // else; nil
	read   atomic.Bool   // something of stream was read; a transport that gave up may still read
}

// keepBody reads a small body, and makes a large one wait for the leader's word.
func keepBody(req *http.Request) (*keptBody, error) {
	b := &keptBody{}
	if req.Body == nil || req.Body == http.NoBody {
		return b, nil
	}
	if req.ContentLength < 0 || req.ContentLength > replayBytes {
		b.stream = req.Body
		req.Header.Set("Expect", "100-continue")
		return b, nil
	}
	var err error
	b.kept, err = io.ReadAll(req.Body)
	return b, err
}

// attach gives the body to a try.
func (b *keptBody) attach(out *http.Request) {
	switch {
	case b.stream != nil:
		out.Body = b
	case len(b.kept) > 0:
		out.Body = io.NopCloser(bytes.NewReader(b.kept))
		out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b.kept)), nil }
	default:
		out.Body = nil
	}
}

// Read implements io.Reader for a stream.
func (b *keptBody) Read(p []byte) (int, error) {
	b.read.Store(true)
	return b.stream.Read(p)
}

// Close implements io.Closer. The stream stays open for the next try; the server
// that it came to closes it in the end.
func (b *keptBody) Close() error { return nil }

// mayRepeat reports whether a request that failed cannot have had an effect.
func (b *keptBody) mayRepeat(req *http.Request, err error) bool {
	var unsent *mesh.NotSentError
	if req.Context().Err() != nil || b.read.Load() {
		return false
	}
	return errors.As(err, &unsent) || safe(req.Method)
}
