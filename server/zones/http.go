package zones

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"paas/server/outgoing"
)

const (
	// requestTimeout limits one request to a provider.
	requestTimeout = 20 * time.Second
	// maxResponseBytes limits how much of a response body is read.
	maxResponseBytes = 1 << 20
)

// apiClient sends requests to a provider's HTTP API.
type apiClient struct {
	base   string // URL without a trailing slash
	client *http.Client
	sign   func(r *http.Request, body []byte) error
}

// apiError is an error response of a provider.
type apiError struct {
	status  int
	message string
}

func (e *apiError) Error() string {
	if e.message == "" {
		return fmt.Sprintf("the provider responded with HTTP %d %s", e.status, http.StatusText(e.status))
	}
	return fmt.Sprintf("the provider responded: %s (HTTP %d)", e.message, e.status)
}

// isNotFound reports whether err is a 404 response.
func isNotFound(err error) bool {
	var no *apiError
	return errors.As(err, &no) && no.status == http.StatusNotFound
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

func (c apiClient) send(ctx context.Context, method, path, kind string, body []byte) ([]byte, error) {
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
		return nil, &apiError{resp.StatusCode, outgoing.Excerpt(errorMessage(answer))}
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
	}
	if xml.Unmarshal(answer, &x) == nil && x.Message != "" {
		return x.Message
	}
	return string(answer)
}
