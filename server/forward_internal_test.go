package server

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

// roundTripper is a leader that answers as the test likes.
type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// A server that does not lead may say so late, when a part of a large body is gone:
// the rest of it alone must not go to the next one.
func TestHalfABodyIsSentToNobody(t *testing.T) {
	for _, c := range []struct {
		name  string
		reads bool // the first leader a part of the body
		tries int
	}{{"said at once", false, 2}, {"said late", true, 1}} {
		tries := 0
		to := &toLeader{Plane: deposedLeader(t), transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			tries++
			if tries == 1 {
				if c.reads {
					_, _ = io.CopyN(io.Discard, r.Body, 10)
				}
				return &http.Response{StatusCode: http.StatusServiceUnavailable, Header: http.Header{headerNotLeading: {"1"}}, Body: http.NoBody}, nil
			}
			_, _ = io.Copy(io.Discard, r.Body)
			return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
		})}
		ctx, end := context.WithCancel(t.Context())
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://paas/v1/deploy", io.MultiReader(strings.NewReader("source"), strings.NewReader(" and more")))
		if err != nil {
			t.Fatal(err)
		}
		req.ContentLength = -1 // as a server has it
		resp, err := to.RoundTrip(req)
		if (err != nil) != c.reads || c.reads && cluster.KindOf(err) != cluster.KindUnavailable || tries != c.tries {
			t.Errorf("%s: %v, %v after %d tries", c.name, resp, err, tries)
		}
		end()
	}
}

// Git over SSH ends its request only when it has the result.
func TestForwardingToASilentLeaderEndsWhileTheSenderWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, leader := net.Pipe()
		defer leader.Close()
		go io.Copy(io.Discard, leader)
		to := &toLeader{transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}}
		body, sender := io.Pipe()
		defer sender.Close()
		ctx, cancel := context.WithTimeout(t.Context(), lateTime)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://leader/", io.NopCloser(body))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := to.roundTrip(req); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the end of the context", err)
		}
	})
}

// Canceling a request does not close an upgraded connection, so the forwarder has to close the response body.
func TestForwardingClosesAResponseThatArrivesAfterItsCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, leader := net.Pipe()
		defer leader.Close()
		respond := make(chan struct{})
		to := &toLeader{transport: roundTripper(func(*http.Request) (*http.Response, error) {
			<-respond
			return &http.Response{StatusCode: http.StatusSwitchingProtocols, Body: conn}, nil
		})}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := to.roundTrip(new(http.Request).WithContext(ctx)); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the end of the context", err)
		}
		if err := leader.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		close(respond)
		if _, err := leader.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the leader reads %v, want the end of the connection", err)
		}
	})
}
