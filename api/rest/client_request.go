package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"sync"
	"time"

	"paas/cluster"
)

// Request describes a call of the API.
type Request struct {
	Method    string // GET if empty
	Path      string // escaped
	Query     url.Values
	Body      any       // sent as JSON
	Upload    io.Reader // sent as it is, instead of Body
	MediaType string    // of Upload
	Header    http.Header
	Timeout   time.Duration // for the first byte of the response; 0 means 30 s
	Opened    func()        // called when a stream was granted; may be nil
	stale     bool          // any server may respond from its own copy
	brief     bool          // wait only briefly for a leader

	// Input is the input struct of the request's Endpoint, and Output its response type. Only ClientConfig.Stub reads
	// them. They are nil for a raw route.
	Input  any
	Output reflect.Type
}

// WithBody returns q with a JSON body.
func (q Request) WithBody(body any) Request {
	q.Body = body
	return q
}

// WithUpload returns q with a body that is read from r.
func (q Request) WithUpload(mediaType string, r io.Reader) Request {
	q.MediaType, q.Upload = mediaType, r
	return q
}

// WithHeader returns q with these headers.
func (q Request) WithHeader(h http.Header) Request {
	q.Header = h
	return q
}

// Call sends a request and decodes its JSON response.
func Call[T any](ctx context.Context, c *Client, q Request) (T, error) {
	var out T
	err := c.call(ctx, q, &out)
	return out, err
}

func (c *Client) call(ctx context.Context, q Request, out any) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	res, err := c.doWithFailover(ctx, q)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if err := json.NewDecoder(io.LimitReader(res.Body, maxResponse)).Decode(out); err != nil {
		return c.InterruptedError(ctx, fmt.Errorf("read response: %w", err))
	}
	return nil
}

// Send sends a request whose response has no body.
func (c *Client) Send(ctx context.Context, q Request) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	res, err := c.open(ctx, q)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

// CopyTo sends a request and copies the response body to w.
func (c *Client) CopyTo(ctx context.Context, q Request, w io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	res, err := c.open(ctx, q)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	tee := &writeError{w: w}
	if _, err := io.Copy(tee, res.Body); err != nil {
		if tee.err != nil {
			return fmt.Errorf("write response: %w", tee.err)
		}
		return c.InterruptedError(ctx, err)
	}
	return nil
}

// writeError remembers whether it was the writing that went wrong.
type writeError struct {
	w   io.Writer
	err error
}

func (t *writeError) Write(p []byte) (int, error) {
	n, err := t.w.Write(p)
	t.err = err
	return n, err
}

// open sends a request, and returns the response if it is a success. It tries another server if the first knows no
// leader. ctx must stay valid until the body is read.
func (c *Client) open(ctx context.Context, q Request) (*http.Response, error) {
	if c.config.Stub != nil {
		return c.config.Stub(ctx, q)
	}
	res, err := c.openOnce(ctx, q)
	if shouldRetry(q, err) {
		res, err = c.openOnce(ctx, q)
	}
	if err != nil && q.Upload == nil && c.switchServer(ctx, err) { // an upload is gone
		return c.openOnce(ctx, q)
	}
	return res, err
}

func (c *Client) openOnce(ctx context.Context, q Request) (*http.Response, error) {
	req, err := c.build(ctx, q)
	if err != nil {
		return nil, err
	}
	wait := cmp.Or(q.Timeout, responseTimeout)
	ctx, cancel := context.WithCancelCause(ctx)
	clock := &responseTimer{timer: time.AfterFunc(wait, func() { cancel(errNoResponse) })}
	if q.Upload != nil {
		clock.timer.Stop() // it starts when the upload is out
		req.Body = newUploadBody(q.Upload, func() { clock.start(wait) })
	}
	res, err := c.http.Do(req.WithContext(ctx))
	clock.stop()
	if err != nil {
		if context.Cause(ctx) == errNoResponse {
			err = errNoResponse
		}
		err = c.unreachableError(ctx, err)
		cancel(nil)
		return nil, err
	}
	c.recordServers(res.Header)
	c.recordVersion(res.Header)
	if res.StatusCode >= 300 || res.StatusCode < 200 {
		defer cancel(nil)
		return nil, c.refused(res)
	}
	res.Body = &cancelBody{ReadCloser: res.Body, cancel: func() { cancel(nil) }, uploads: q.Upload != nil}
	return res, nil
}

// responseTimer limits the wait for the first byte of a response.
type responseTimer struct {
	timer     *time.Timer
	mu        sync.Mutex
	responded bool // guarded by mu
}

func (a *responseTimer) start(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.responded { // a response may begin before the upload ends
		a.timer.Reset(d)
	}
}

func (a *responseTimer) stop() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.responded = true
	a.timer.Stop()
}

var errNoResponse = errors.New("timed out waiting for a response")

// cancelBody frees its request's context when it is closed.
type cancelBody struct {
	io.ReadCloser
	cancel  func()
	uploads bool
}

func (b *cancelBody) Close() error {
	defer b.cancel()
	if b.uploads {
		b.cancel() // otherwise HTTP/2 waits for the next bytes of the upload
	}
	return b.ReadCloser.Close()
}

// build makes the HTTP request.
func (c *Client) build(ctx context.Context, q Request) (*http.Request, error) {
	method, body, media := q.Method, q.Upload, q.MediaType
	method = cmp.Or(method, http.MethodGet)
	if body == nil && (method == http.MethodPost || method == http.MethodPatch || q.Body != nil) {
		in := q.Body
		if in == nil {
			in = struct{}{}
		}
		encoded, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("encode the request: %w", err)
		}
		body, media = bytes.NewReader(encoded), JSONType
	}
	query := q.Query
	if (c.config.Stale || q.stale) && method == http.MethodGet {
		if query == nil {
			query = url.Values{}
		}
		query.Set("stale", "true")
	}
	target := c.base.String() + q.Path
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, method, target, body)
	if err != nil {
		return nil, cluster.Invalid("request", "cannot create the request").Wrap(err)
	}
	maps.Copy(req.Header, q.Header)
	if q.brief {
		req.Header.Set(HeaderLeaderWait, defaultLeaderWait.String())
	}
	if c.config.TLS != nil { // the pinned CA identifies the server
		req.Host = PinnedHost
	}
	if media != "" {
		req.Header.Set("Content-Type", media)
	}
	if q.Upload != nil {
		req.Header.Set("Expect", "100-continue") // a refusal comes before the upload
	}
	c.identify(req.Header)
	return req, nil
}

// identify adds the caller's credentials.
func (c *Client) identify(h http.Header) {
	h.Set("User-Agent", c.agent)
	if c.source != "" {
		h.Set(HeaderSource, c.source)
	}
	if c.config.Token != "" {
		h.Set("Authorization", "Bearer "+c.config.Token.Reveal())
	}
}

// refused reads the error in a response.
func (c *Client) refused(res *http.Response) error {
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, maxProblem)) // half a problem is still a status
	return decodeProblem(res.StatusCode, body)
}
