package gitssh

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

const (
	maxErrorBytes = 64 << 10
	// errorTimeout limits the wait for the end of an error response. A handler that has refused a request still reads
	// the rest of its body, which the client may never send.
	errorTimeout = time.Second
)

// bridge calls the smart HTTP routes of one repository. It calls the handler directly, so that request and response
// stream at the same time, as the two directions of an SSH channel do.
type bridge struct {
	api        http.Handler
	app        cluster.AppName
	ticket     cluster.Redacted
	source     string
	version2   bool
	background *sync.WaitGroup
}

// plainError is a refusal that is already formatted for git's users.
type plainError string

func (e plainError) Error() string { return string(e) }

// get requests the refs for a service. The caller closes the result.
func (b *bridge) get(ctx context.Context, service string) (io.ReadCloser, error) {
	return b.do(ctx, http.MethodGet, "info/refs?service="+service, http.NoBody)
}

// post sends one request of a service. The caller closes the result.
func (b *bridge) post(ctx context.Context, service string, body io.Reader) (io.ReadCloser, error) {
	return b.do(ctx, http.MethodPost, service, body)
}

func (b *bridge) do(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("http://localhost/git/%s.git/%s", b.app, path), body)
	if err != nil {
		return nil, err
	}
	r.RemoteAddr = b.source
	r.Header.Set("Authorization", "Bearer "+b.ticket.Reveal())
	if method == http.MethodPost {
		r.Header.Set("Content-Type", "application/x-"+path+"-request")
		if r.ContentLength == 0 {
			r.ContentLength = -1 // a stream
		}
	}
	if b.version2 {
		r.Header.Set("Git-Protocol", "version=2")
	}
	reader, writer := io.Pipe()
	w := &response{header: http.Header{}, body: writer, begun: make(chan struct{})}
	if r.ContentLength < 0 { // a Read of an SSH channel cannot be interrupted, but one of a pipe can
		r.Body, w.request = io.Pipe()
		b.background.Go(func() {
			_, err := io.Copy(w.request, body)
			w.request.CloseWithError(err)
		})
		context.AfterFunc(ctx, func() { w.request.CloseWithError(context.Cause(ctx)) })
	}
	b.background.Go(func() { w.serve(b.api, r) })
	<-w.begun
	if w.status == http.StatusOK {
		return reader, nil
	}
	defer reader.Close()
	defer time.AfterFunc(errorTimeout, func() { _ = reader.Close() }).Stop() // it never fails
	text, _ := io.ReadAll(io.LimitReader(reader, maxErrorBytes))             // a part of the text still helps
	return nil, refusal(w.status, text)
}

// refusal converts an error response: the API's problem details, or git's plain text.
func refusal(status int, body []byte) error {
	var p rest.Problem
	switch {
	case status == http.StatusUnauthorized:
		return cluster.Errorf(cluster.KindUnauthenticated, "ssh_key", "the SSH key was removed or has expired").
			WithFix("add it again", "paas keys add")
	case json.Unmarshal(body, &p) == nil && p.Message != "":
		if p.Code == "scope" || p.Code == "app" { // the API's advice is about tokens
			p.Message, p.Hint = strings.Replace(p.Message, "token", "key", 1), "see what your keys allow: paas keys list"
		}
		return &cluster.Error{Code: p.Code, Message: p.Message, Reason: p.Reason, Hint: p.Hint}
	case len(body) > 0:
		return plainError(body)
	}
	return fmt.Errorf("status %d", status)
}

// response is an http.ResponseWriter whose body goes into a pipe.
type response struct {
	header   http.Header
	body     *io.PipeWriter
	request  *io.PipeWriter // feeds a request body of unknown length; otherwise nil
	deadline *time.Timer    // ends the request's body; may be nil
	once     sync.Once
	begun    chan struct{} // closed when status is set
	status   int
}

// serve runs h. A panic cuts the body off, as in net/http.
func (w *response) serve(h http.Handler, r *http.Request) {
	defer func() {
		var err error
		if p := recover(); p != nil {
			err = fmt.Errorf("response aborted: %v", p)
			w.WriteHeader(http.StatusInternalServerError)
		}
		w.WriteHeader(http.StatusOK)
		w.body.CloseWithError(err)
	}()
	// httputil.ReverseProxy aborts a broken response only under an http.Server, and otherwise ends it as if it were whole.
	h.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), http.ServerContextKey, &http.Server{})))
}

func (w *response) Header() http.Header { return w.header }

func (w *response) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.once.Do(func() {
			w.status = status
			close(w.begun)
		})
	}
}

func (w *response) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

// Flush sends the status. The body is not buffered.
func (w *response) Flush() { w.WriteHeader(http.StatusOK) }

// SetReadDeadline supports http.ResponseController. Once a deadline has passed, the request's body stays unreadable.
func (w *response) SetReadDeadline(deadline time.Time) error {
	if w.deadline != nil {
		w.deadline.Stop()
	}
	if w.request != nil && !deadline.IsZero() {
		w.deadline = time.AfterFunc(time.Until(deadline), func() { w.request.CloseWithError(os.ErrDeadlineExceeded) })
	}
	return nil
}
