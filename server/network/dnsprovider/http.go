package dnsprovider

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"paas/internal/wait"
	"paas/server/control/outgoing"
)

const (
	// requestTimeout limits one request to a provider.
	requestTimeout = 20 * time.Second
	// maxAttempts limits the attempts of one request. The delays between them add up to 10 s.
	maxAttempts = 5
	// maxResponseBytes limits how much of a response body is read.
	maxResponseBytes = 1 << 20
)

// apiClient sends requests to a provider's HTTP API.
type apiClient struct {
	base    string // URL without a trailing slash
	client  *http.Client
	limiter *Limiter
	sign    func(r *http.Request, body []byte) error
}

// apiError is an error response of a provider.
type apiError struct {
	status  int
	code    string // Route 53's name for the error
	message string
}

func (e *apiError) Error() string {
	if e.message == "" {
		return fmt.Sprintf("the provider responded with HTTP %d %s", e.status, http.StatusText(e.status))
	}
	return fmt.Sprintf("the provider responded: %s (HTTP %d)", e.message, e.status)
}

// hasStatus reports whether err is a response with one of the given status codes.
func hasStatus(err error, statuses ...int) bool {
	no, ok := errors.AsType[*apiError](err)
	return ok && slices.Contains(statuses, no.status)
}

// isTemporary reports whether a request may succeed if it is repeated. Hetzner responds with 409 or 423 while another
// change of the zone runs, and Route 53 with 400.
func isTemporary(err error) bool {
	no, ok := errors.AsType[*apiError](err)
	return ok && (no.code == "Throttling" || no.code == "PriorRequestNotComplete") ||
		hasStatus(err, http.StatusConflict, http.StatusLocked, http.StatusTooManyRequests, http.StatusBadGateway,
			http.StatusServiceUnavailable, http.StatusGatewayTimeout)
}

// call sends in as JSON and decodes the response into out. Either may be nil.
func (c apiClient) call(ctx context.Context, method, path string, in, out any) error {
	var body []byte
	if in != nil {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	answer, err := c.send(ctx, method, path, "application/json", body)
	if err != nil || out == nil {
		return err
	}
	if err := json.Unmarshal(answer, out); err != nil {
		return fmt.Errorf("read the provider's response: %w", err)
	}
	return nil
}

// send returns the body of a successful response. It repeats the request after temporary errors.
func (c apiClient) send(ctx context.Context, method, path, kind string, body []byte) ([]byte, error) {
	backoff := wait.Backoff{First: time.Second, Limit: 4 * time.Second}
	for attempt := 1; ; attempt++ {
		answer, err := c.sendOnce(ctx, method, path, kind, body)
		if !isTemporary(err) || attempt == maxAttempts || wait.Sleep(ctx, backoff.Next()) != nil {
			return answer, err
		}
	}
}

func (c apiClient) sendOnce(ctx context.Context, method, path, kind string, body []byte) ([]byte, error) {
	if err := c.limiter.wait(ctx); err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(body) > 0 {
		r.Header.Set("Content-Type", kind)
	}
	if err := c.sign(r, body); err != nil {
		return nil, err
	}
	resp, err := c.client.Do(r)
	if err != nil {
		return nil, outgoing.Explain(err)
	}
	defer func() { _ = resp.Body.Close() }() // a close error does not affect the result
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return nil, fmt.Errorf("read the provider's response: %w", err)
	}
	if resp.StatusCode >= 300 {
		var x struct {
			Code string `xml:"Error>Code"`
		}
		_ = xml.Unmarshal(answer, &x) // other providers send JSON
		return nil, &apiError{resp.StatusCode, x.Code, outgoing.Excerpt(errorMessage(answer))}
	}
	return answer, nil
}

// errorMessage extracts the message from an error response. It returns the whole body if the format is unknown.
func errorMessage(answer []byte) string {
	var j struct {
		Message string
		Error   struct{ Message string }
		Errors  []struct{ Message string }
	}
	if json.Unmarshal(answer, &j) == nil {
		switch {
		case len(j.Errors) > 0 && j.Errors[0].Message != "":
			return j.Errors[0].Message
		case j.Error.Message != "":
			return j.Error.Message
		case j.Message != "":
			return j.Message
		}
	}
	var x struct {
		Message string `xml:"Error>Message"`
		InBatch string `xml:"Messages>Message"`
	}
	if xml.Unmarshal(answer, &x) == nil && x.Message+x.InBatch != "" {
		return x.Message + x.InBatch
	}
	return string(answer)
}
