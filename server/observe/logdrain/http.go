package logdrain

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/s2"

	"paas/cluster"
	"paas/server/control/outgoing"
)

// maxResponseBytes limits how much of a response body is read.
const maxResponseBytes = 64 << 10

// httpTarget is a Target that receives POST requests.
type httpTarget struct {
	config *cluster.DrainTarget
	url    *url.URL
	// literal is the URL to try if url does not exist; see cluster.DrainEnd. It is nil once one of them has worked.
	literal *url.URL
	format  format
	client  *http.Client
	// quotes shows the start of response bodies. Only an owner's drain does, or any developer could read the services of
	// the private network with one.
	quotes bool
}

// format describes one of the protocols over HTTP.
type format struct {
	media  string
	encode func([]Line) []byte
	// coding is the Content-Encoding; "" means gzip. headers are added to each request.
	coding  string
	headers map[string]string
	// retriesAll is set if the protocol requires retries after every 5xx response.
	retriesAll bool
	// checkResponse inspects the body of a successful response. It may be nil.
	checkResponse func(body []byte) error
}

func newHTTPTarget(t *cluster.DrainTarget, end *cluster.DrainEnd, g outgoing.Guard, trust *tls.Config) *httpTarget {
	return &httpTarget{config: t, url: end.URL, literal: end.Literal, format: formatOf(end.Protocol), quotes: g.Inside, client: &http.Client{
		Transport: g.Transport(&http.Transport{TLSClientConfig: trust, TLSHandshakeTimeout: dialTimeout, ForceAttemptHTTP2: true,
			MaxIdleConnsPerHost: 1, IdleConnTimeout: 90 * time.Second, DisableCompression: true}, dialTimeout),
		// A redirect could send the logs and credentials anywhere.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       sendTimeout,
	}}
}

func formatOf(p cluster.DrainProtocol) format {
	switch p {
	case cluster.DrainOTLP:
		return format{media: "application/json", encode: encodeOTLP, checkResponse: checkOTLPResponse}
	case cluster.DrainLoki:
		return format{media: "application/json", encode: encodeLoki}
	case cluster.DrainPrometheus:
		return format{media: "application/x-protobuf", encode: encodeRemoteWrite, coding: "snappy",
			headers: map[string]string{versionHeader: writeVersion}, retriesAll: true}
	}
	return format{media: "application/x-ndjson", encode: encodeNDJSON}
}

func (h *httpTarget) Address() string { return h.config.Address() }

func (h *httpTarget) Close() { h.client.CloseIdleConnections() }

func (h *httpTarget) Pack(lines []Line) Payload {
	if h.format.coding == "snappy" {
		return s2.EncodeSnappy(nil, h.format.encode(lines))
	}
	var body bytes.Buffer
	z, _ := gzip.NewWriterLevel(&body, gzip.BestSpeed) // the level is valid
	_, _ = z.Write(h.format.encode(lines))             // writes to a buffer cannot fail
	_ = z.Close()
	return body.Bytes()
}

func (h *httpTarget) Send(ctx context.Context, p Payload) (string, error) {
	answer, err := h.post(ctx, h.url, p)
	if no, ok := errors.AsType[*Refusal](err); ok && no.status == http.StatusNotFound && h.literal != nil {
		if answer, err = h.post(ctx, h.literal, p); err == nil {
			h.url = h.literal
		}
	}
	if err == nil {
		h.literal = nil
	}
	return answer, err
}

func (h *httpTarget) post(ctx context.Context, to *url.URL, p Payload) (string, error) {
	req, err := h.request(ctx, to, p, time.Now())
	if err != nil {
		return "", err
	}
	resp, err := h.client.Do(req)
	if err != nil {
		if where, ok := errors.AsType[*url.Error](err); ok {
			err = where.Err // the URL may hold a token
		}
		return "", outgoing.Explain(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil && resp.StatusCode/100 == 2 {
		return "", fmt.Errorf("read the destination's response: %w", err)
	}
	answer := "HTTP " + strconv.Itoa(resp.StatusCode) + " " + http.StatusText(resp.StatusCode)
	if h.quotes {
		answer = strings.TrimSuffix(answer+": "+outgoing.Excerpt(string(body)), ": ")
	}
	if no := responseError(resp, answer); no != nil {
		no.Suspect = no.status == http.StatusInternalServerError && !h.format.retriesAll
		return "", no
	}
	if h.format.checkResponse != nil {
		return answer, h.format.checkResponse(body)
	}
	return answer, nil
}

func (h *httpTarget) request(ctx context.Context, to *url.URL, p Payload, now time.Time) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(p))
	if err != nil {
		return nil, errors.New("create request: the drain URL is not valid") // err would reveal the URL
	}
	for name, value := range h.config.Headers {
		req.Header.Set(name, value)
	}
	req.Header.Set("Content-Type", h.format.media)
	req.Header.Set("Content-Encoding", cmp.Or(h.format.coding, "gzip"))
	for name, value := range h.format.headers {
		req.Header.Set(name, value)
	}
	if req.Header.Get("User-Agent") == "" {
		req.Header.Set("User-Agent", "paas")
	}
	outgoing.Sign(req.Header, h.config.Key, now, p)
	return req, nil
}

// responseError returns a Refusal for resp, or nil if the target accepted the lines.
func responseError(resp *http.Response, answer string) *Refusal {
	no := &Refusal{Why: answer, status: resp.StatusCode}
	switch resp.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		no.Final = true // only this batch is at fault
	case http.StatusNotFound:
		no.Why += ": check the path of the drain's URL"
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		if n, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && n > 0 {
			no.After = time.Duration(min(n, 3600)) * time.Second
		}
	}
	switch resp.StatusCode / 100 {
	case 2:
		return nil
	case 3:
		no.Why = answer + ": drains do not follow redirects; use the URL that the destination redirects to"
	}
	return no
}
