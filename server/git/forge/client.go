package forge

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

const (
	requestTimeout   = 20 * time.Second
	maxResponseBytes = 16 << 20
	maxRedirects     = 5
	// pageSize is the largest page that Gitea returns by default.
	pageSize = 50
	maxPages = 100
)

// Client calls the API of one repository. It is safe for concurrent use.
type Client struct {
	kind  cluster.Forge
	base  string // the repository's API URL
	token cluster.Redacted
	http  *http.Client
	quota *Quota
}

// New returns a client for the repository with an HTTP clone URL. token may be "". kind must not be ForgeNone.
func New(kind cluster.Forge, repository *url.URL, token cluster.Redacted, transport http.RoundTripper) *Client {
	return &Client{kind: kind, base: apiURL(kind, repository), token: token, quota: new(Quota),
		http: &http.Client{Transport: transport, Timeout: requestTimeout, CheckRedirect: checkRedirect}}
}

// WithQuota returns a client that shares q with others.
func (c *Client) WithQuota(q *Quota) *Client {
	shared := *c
	shared.quota = q
	return &shared
}

func apiURL(kind cluster.Forge, repository *url.URL) string {
	origin, name := repository.Scheme+"://"+repository.Host, strings.TrimSuffix(repository.EscapedPath(), ".git")
	switch {
	case kind == cluster.ForgeGitLab:
		return origin + "/api/v4/projects/" + strings.ReplaceAll(strings.TrimPrefix(name, "/"), "/", "%2F")
	case kind == cluster.ForgeGitea: // it may be installed below a path
		root := strings.TrimSuffix(path.Dir(path.Dir(name)), "/")
		return origin + root + "/api/v1/repos" + strings.TrimPrefix(name, root)
	case repository.Host == "github.com" || strings.HasSuffix(repository.Host, ".ghe.com"):
		return "https://api." + repository.Host + "/repos" + name
	}
	return origin + "/api/v3/repos" + name
}

// checkRedirect follows the redirects of a repository that was renamed on GitHub or Gitea, but keeps the token on its
// host. A write that a redirect has turned into a GET would seem to succeed, so it is repeated as it was.
func checkRedirect(r *http.Request, via []*http.Request) error {
	switch first := via[0]; {
	case r.URL.Scheme != first.URL.Scheme || r.URL.Host != first.URL.Host:
		return errors.New("the API redirects to another host")
	case len(via) > maxRedirects:
		return errors.New("too many redirects")
	case r.Method != first.Method:
		r.Method, r.GetBody = first.Method, first.GetBody
		r.ContentLength = first.ContentLength
		r.Header.Set("Content-Type", "application/json")
		var err error
		if first.GetBody != nil {
			r.Body, err = first.GetBody()
		}
		return err
	}
	return nil
}

// Error is a response with an unexpected status.
type Error struct {
	Status int
	// Message is the forge's explanation. It may contain any characters.
	Message string
	// RateLimited is set if the request may succeed later, although its status is 4xx.
	RateLimited bool
	// RetryAt is the end of the rate limit. No request with the same credential is sent before it.
	RetryAt time.Time
}

func (e *Error) Error() string {
	text := fmt.Sprintf("the API responded with %d %s", e.Status, http.StatusText(e.Status))
	if e.Message != "" {
		text += fmt.Sprintf(": %.200s", e.Message)
	}
	return text
}

// Refused reports whether err is a response that will be the same if the request is repeated.
func Refused(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status/100 == 4 && !e.RateLimited && e.Status != http.StatusConflict
}

// HasStatus reports whether err is a response with an HTTP status.
func HasStatus(err error, status int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == status
}

// do sends in as JSON to a path below the repository, and decodes the response into out. Both may be nil. Of the
// response's header, it returns only Link.
func (c *Client) do(ctx context.Context, method, path string, in, out any) (http.Header, error) {
	var body []byte
	if in != nil {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return nil, err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("User-Agent", "paas")
	req.Header.Set("Accept", "application/json")
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token.Reveal())
	}
	resp, err := c.send(req)
	if err != nil {
		return nil, err
	}
	if out != nil {
		if err := json.Unmarshal(resp.body, out); err != nil {
			return nil, fmt.Errorf("decode the API's response: %w", err)
		}
	}
	return http.Header{"Link": {resp.link}}, nil
}

// send makes a request, unless the credential is paused. A repeated GET is conditional.
func (c *Client) send(req *http.Request) (response, error) {
	credential, resource := c.key(req.URL.Scheme+"://"+req.URL.Host), c.key(req.Method+" "+req.URL.String())
	if until := c.quota.pausedUntil(credential); time.Now().Before(until) {
		return response{}, &Error{Status: http.StatusTooManyRequests, Message: "waiting for the end of the rate limit",
			RateLimited: true, RetryAt: until}
	}
	cached := c.quota.cached(resource)
	if cached.etag != "" {
		req.Header.Set("If-None-Match", cached.etag)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()
	if exhausted(resp.Header) {
		c.quota.pause(credential, resp.Header)
	}
	if resp.StatusCode < http.StatusBadRequest {
		c.quota.succeeded(credential)
	}
	if resp.StatusCode == http.StatusNotModified && cached.etag != "" {
		return cached, nil
	}
	if resp.StatusCode/100 != 2 {
		e := c.responseError(resp)
		if e.RateLimited {
			e.RetryAt = c.quota.pause(credential, resp.Header)
		}
		return response{}, e
	}
	fresh := response{etag: resp.Header.Get("ETag"), link: resp.Header.Get("Link")}
	if fresh.body, err = io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes)); err != nil {
		return response{}, fmt.Errorf("read the API's response: %w", err)
	}
	if fresh.etag != "" && req.Method == http.MethodGet {
		c.quota.store(resource, fresh)
	}
	return fresh, nil
}

func (c *Client) responseError(resp *http.Response) *Error {
	var body struct{ Message, Error any }
	_ = json.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&body) // the status suffices
	message := ""
	for _, v := range []any{body.Error, body.Message} {
		if v != nil {
			message = fmt.Sprint(v)
		}
	}
	if c.token != "" { // some servers quote a token that they reject
		message = strings.ReplaceAll(message, c.token.Reveal(), c.token.String())
	}
	return &Error{Status: resp.StatusCode, Message: message, RateLimited: resp.StatusCode == http.StatusTooManyRequests ||
		resp.Header.Get("Retry-After") != "" || exhausted(resp.Header) ||
		strings.Contains(message, "rate limit")} // GitHub's secondary limits may set no header
}

// list returns the items of all pages, or an error. path ends in "?" or "&". items extracts them from a page.
func list[P, T any](ctx context.Context, c *Client, path string, items func(P) []T) ([]T, error) {
	size := "per_page="
	if c.kind == cluster.ForgeGitea {
		size = "limit="
	}
	var all []T
	for n := 1; n <= maxPages; n++ {
		var page P
		header, err := c.do(ctx, http.MethodGet, path+size+strconv.Itoa(pageSize)+"&page="+strconv.Itoa(n), nil, &page)
		if err != nil {
			return nil, err
		}
		found := items(page)
		all = append(all, found...)
		if len(found) < pageSize && !strings.Contains(header.Get("Link"), `rel="next"`) {
			return all, nil
		}
	}
	return nil, fmt.Errorf("the list has more than %d pages", maxPages)
}

// array is the items function of list for a page that is a JSON array.
func array[T any](page []T) []T { return page }

// Probe returns an error unless the API knows the repository and accepts the token.
func (c *Client) Probe(ctx context.Context) error {
	var repository struct {
		FullName string `json:"full_name"`
		Path     string `json:"path_with_namespace"`
	}
	if _, err := c.do(ctx, http.MethodGet, "", nil, &repository); err != nil {
		return err
	}
	if repository.FullName == "" && repository.Path == "" {
		return errors.New("the API's response does not describe a repository")
	}
	return nil
}

// Candidates returns the forges that may run on a host.
func Candidates(host string) []cluster.Forge {
	switch host {
	case "github.com":
		return []cluster.Forge{cluster.ForgeGitHub}
	case "gitlab.com":
		return []cluster.Forge{cluster.ForgeGitLab}
	}
	return []cluster.Forge{cluster.ForgeGitea, cluster.ForgeGitLab, cluster.ForgeGitHub}
}
