package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// unpackTime is how long a node may take for the part of a source that is in the network's buffers.
const unpackTime = time.Minute

var errStalled = errors.New("the node stopped responding")

// Client implements Node for the worker of another node.
type Client struct {
	// Transport connects to the node whose ID is the host of a URL.
	Transport http.RoundTripper
	Node      cluster.NodeID
}

func (c Client) Start(ctx context.Context, id string, order Order, source io.Reader) error {
	data, err := Encode(order)
	if err != nil {
		return err
	}
	ctx, timer, cancel := withStallTimer(ctx, unpackTime)
	defer cancel()
	return c.call(ctx, http.MethodPut, id, wait.ResetOnRead(io.MultiReader(bytes.NewReader(data), source), timer, unpackTime))
}

func (c Client) Follow(ctx context.Context, id string, from int, take func(Event) error) error {
	ctx, timer, cancel := withStallTimer(ctx, stallTime)
	defer cancel()
	body, err := c.open(ctx, http.MethodGet, id+"?from="+strconv.Itoa(from), nil)
	if err != nil {
		return err
	}
	defer body.Close()
	for in := newDecoder(body); ; timer.Reset(stallTime) {
		var e Event
		if err := in.Decode(&e); err != nil {
			return fmt.Errorf("read the output of the build: %w", err)
		}
		timer.Stop() // take may wait for a slow reader
		if err := take(e); err != nil || e.End != nil {
			return err
		}
	}
}

func (c Client) Answer(ctx context.Context, id string, a Answer) error {
	data, err := Encode(a)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, stallTime, errStalled)
	defer cancel()
	return c.call(ctx, http.MethodPost, id, bytes.NewReader(data))
}

func (c Client) Remove(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, id, nil)
}

// withStallTimer returns a context that ends when the timer fires.
func withStallTimer(ctx context.Context, limit time.Duration) (context.Context, *time.Timer, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() { cancel(errStalled) })
	return ctx, timer, func() {
		timer.Stop()
		cancel(nil)
	}
}

func (c Client) call(ctx context.Context, method, path string, body io.Reader) error {
	response, err := c.open(ctx, method, path, body)
	if err != nil {
		return err
	}
	return response.Close()
}

// open returns the body of a successful response. It follows no redirect, which could send a source to another node.
func (c Client) open(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+string(c.Node)+PathPrefix+path, body)
	if err != nil {
		return nil, err
	}
	resp, err := c.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusGone {
		return nil, ErrUnknown
	}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // even a part explains the status
	return nil, fmt.Errorf("status %d: %s", resp.StatusCode, bytes.TrimSpace(text))
}
