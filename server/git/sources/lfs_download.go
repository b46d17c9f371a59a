package sources

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"paas/server/control/outgoing"
	"paas/server/git"
)

const (
	lfsMediaType = "application/vnd.git-lfs+json"
	// lfsBatch and lfsTransfers are the defaults of git-lfs.
	lfsBatch      = 100
	lfsTransfers  = 8
	maxBatchBytes = 4 << 20
)

// lfsAction is a URL with the header fields that the server wants for it.
type lfsAction struct {
	Href   string
	Header map[string]string
}

// lfsObject is an entry in a response of the batch API.
type lfsObject struct {
	git.Pointer
	Actions struct{ Download lfsAction }
	Error   struct{ Message string }
}

// lfsClient uses the LFS API of a repository.
type lfsClient struct {
	*endpoint
	api lfsAction
	// home is the only server that gets the source's token and network permissions.
	home *url.URL
	// secrets has the token in the forms in which it is sent.
	secrets []string
}

// downloadLFS stores the objects of files, after verifying their hashes.
func (c *clone) downloadLFS(ctx context.Context, files []lfsFile) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for some := range slices.Chunk(files, lfsBatch) {
		client, err := c.from.openLFS(ctx) // its credentials may last only minutes
		if err != nil {
			return err
		}
		objects, err := client.batch(ctx, some)
		if err != nil {
			return err
		}
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(lfsTransfers)
		for _, f := range some {
			g.Go(func() error { return client.download(ctx, f, objects[f.ID], c.path) })
		}
		if err := g.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// openLFS finds the repository's LFS API. It ignores lfs.url, with which a commit could choose the server.
func (e *endpoint) openLFS(ctx context.Context) (*lfsClient, error) {
	c := &lfsClient{endpoint: e, home: e.webURL()}
	c.api.Href = strings.TrimSuffix(c.home.String(), ".git") + ".git/info/lfs"
	if e.key != nil {
		granted, err := e.authenticateLFS(ctx)
		if err != nil {
			return nil, err
		}
		if granted != nil {
			c.api = lfsAction{cmp.Or(granted.Href, c.api.Href), granted.Header}
			if u, err := url.Parse(c.api.Href); err == nil && u.Hostname() == e.url.Hostname() {
				c.home = u
			}
			return c, nil
		}
	}
	token, err := e.currentToken(ctx)
	if token != "" {
		basic := base64.StdEncoding.EncodeToString([]byte(cmp.Or(e.username, tokenUser) + ":" + token.Reveal()))
		c.api.Header, c.secrets = map[string]string{"Authorization": "Basic " + basic}, []string{token.Reveal(), basic}
	}
	return c, err
}

// authenticateLFS exchanges the deploy key for access to the LFS API. It returns nil if the server offers none.
func (e *endpoint) authenticateLFS(ctx context.Context) (granted *lfsAction, _ error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel() // closes the connection
	client, err := e.dialSSH(ctx)
	if err != nil {
		return nil, err
	}
	session, err := client.NewSession()
	if err != nil {
		return nil, e.unreachable(err)
	}
	path := e.quotedPath()
	if !strings.Contains(path, " ") { // git-lfs sends no quotes, and a forge is not a shell
		path = strings.Trim(path, "'")
	}
	stdout, err := session.StdoutPipe()
	if err == nil {
		err = session.Start("git-lfs-authenticate " + path + " download")
	}
	if err != nil {
		return nil, e.unreachable(err)
	}
	if json.NewDecoder(io.LimitReader(stdout, maxBatchBytes)).Decode(&granted) != nil {
		return nil, nil
	}
	return granted, nil
}

// batch asks where the objects of files are, and returns the entries by ID.
func (c *lfsClient) batch(ctx context.Context, files []lfsFile) (map[string]lfsObject, error) {
	body, err := json.Marshal(map[string]any{"operation": "download", "transfers": []string{"basic"}, "objects": files})
	if err != nil {
		return nil, err
	}
	resp, err := c.send(ctx, http.MethodPost, lfsAction{strings.TrimSuffix(c.api.Href, "/") + "/objects/batch", c.api.Header}, body)
	if err != nil {
		return nil, c.transferError(files[0], err)
	}
	defer resp.Body.Close()
	var result struct {
		Objects []lfsObject
		Message string
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, maxBatchBytes)).Decode(&result)
	if resp.StatusCode != http.StatusOK {
		return nil, c.statusError(files[0], resp.StatusCode, result.Message)
	} else if err != nil {
		return nil, c.transferError(files[0], err)
	}
	objects := map[string]lfsObject{}
	for _, o := range result.Objects {
		objects[o.ID] = o
	}
	return objects, nil
}

func (c *lfsClient) download(ctx context.Context, f lfsFile, o lfsObject, repo string) error {
	action := o.Actions.Download
	if action.Href == "" {
		return f.failure().Because("the Git server does not offer it: %s", c.excerpt(cmp.Or(o.Error.Message, "no reason was given")))
	}
	// Storage services reject a signed URL that comes with other credentials.
	if u, err := url.Parse(action.Href); err == nil && len(action.Header) == 0 && u.RawQuery == "" && sameServer(c.home, u) {
		action.Header = c.api.Header
	}
	resp, err := c.send(ctx, http.MethodGet, action, nil)
	if err != nil {
		return c.transferError(f, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return c.statusError(f, resp.StatusCode, "")
	}
	switch err := git.StoreLFS(repo, repo, f.ID, io.LimitReader(resp.Body, f.Bytes)); {
	case errors.Is(err, git.ErrHashMismatch):
		return f.failure().Because("%s", err)
	case err != nil:
		return c.transferError(f, err)
	}
	return nil
}

// transferError describes a failure that is worth another attempt.
func (c *lfsClient) transferError(f lfsFile, err error) error {
	return c.unreachable(errors.New(c.excerpt(fmt.Sprintf("Git LFS file %.60s: %s", f.name, outgoing.Explain(err)))))
}

func (c *lfsClient) statusError(f lfsFile, status int, message string) error {
	err := errors.New(c.excerpt(fmt.Sprintf("the LFS server responded with %d %s", status, cmp.Or(message, http.StatusText(status)))))
	if status >= 500 || status == http.StatusTooManyRequests {
		return c.transferError(f, err)
	}
	return f.failure().Because("%s", err)
}

// excerpt shortens a server's text for users. Some servers quote a token that they reject.
func (c *lfsClient) excerpt(text string) string {
	for _, secret := range c.secrets {
		text = strings.ReplaceAll(text, secret, "[token]")
	}
	return outgoing.Excerpt(text)
}

// send makes a request and follows its redirects. Errors omit the URL, which may be signed.
func (c *lfsClient) send(ctx context.Context, method string, action lfsAction, body []byte) (*http.Response, error) {
	target := action.Href
	for range maxRedirects + 1 {
		req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
		if err != nil || req.URL.Scheme != "https" && req.URL.Scheme != c.home.Scheme {
			return nil, errors.New("the server refers to a URL that is not valid or does not use HTTPS")
		}
		req.Header = c.header(action, req.URL)
		if body != nil {
			req.Header.Set("Accept", lfsMediaType)
			req.Header.Set("Content-Type", lfsMediaType)
		}
		resp, err := c.roundTrip(req)
		if err != nil {
			return nil, err
		}
		next, err := resp.Location()
		if resp.StatusCode/100 != 3 || err != nil {
			return resp, nil
		}
		_ = resp.Body.Close()
		target = next.String()
	}
	return nil, errors.New("it redirects too often")
}

// header returns the fields of an action that a URL may get: none after a redirect to another server, and the token
// only at home. Forges copy it into actions, whose URLs may name another host.
func (c *lfsClient) header(action lfsAction, to *url.URL) http.Header {
	h := http.Header{"User-Agent": {"paas"}}
	if first, err := url.Parse(action.Href); err != nil || !sameServer(first, to) {
		return h
	}
	for name, value := range action.Header {
		if sameServer(c.home, to) || !slices.ContainsFunc(c.secrets, func(s string) bool { return strings.Contains(value, s) }) {
			h.Set(name, value)
		}
	}
	return h
}

// roundTrip sends one request through the guard. The storage of a forge with a private CA may use that or a public one.
func (c *lfsClient) roundTrip(req *http.Request) (*http.Response, error) {
	if sameServer(c.home, req.URL) {
		return c.transport().RoundTrip(req)
	}
	other := *c.endpoint
	other.guard.Inside = false
	resp, err := other.transport().RoundTrip(req)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted && other.roots != nil {
		other.roots = nil
		return other.transport().RoundTrip(req) // the handshake has not read the body
	}
	return resp, err
}
