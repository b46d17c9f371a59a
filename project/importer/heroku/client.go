package heroku

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
)

const (
	// DefaultURL is the address of the API.
	DefaultURL = "https://api.heroku.com"

	maxResponseBytes = 8 << 20
	// maxPages allows for 20,000 entries in pages of the usual size.
	maxPages       = 100
	requestTimeout = 30 * time.Second
	// maxRetryDelay ends the retries after about 2 minutes. An account regains about 75 requests in each minute.
	maxRetryDelay = 64 * time.Second
)

// Client reads from the API.
type Client struct {
	// URL is DefaultURL if it is empty.
	URL   string
	Token cluster.Redacted
	// Transport is http.DefaultTransport if it is nil.
	Transport http.RoundTripper
	// Waiting, if set, is called before each pause for the rate limit or after an error of the server.
	Waiting func(time.Duration)
}

// list reads all pages of a list. The API responds with 206 and the header Next-Range while there are more.
func list[T any](ctx context.Context, c *Client, path string, into *[]T) (err error) {
	next := ""
	for range maxPages {
		var page []T
		if next, err = c.get(ctx, path, next, &page); err != nil {
			return err
		}
		*into = append(*into, page...)
		if next == "" {
			return nil
		}
	}
	return unreadable(path).Because("it has more than %d pages", maxPages)
}

func unreadable(path string) *cluster.Error {
	return cluster.Errorf(cluster.KindUnavailable, "heroku", "cannot read %.100s from Heroku", path).WithHint("try again later")
}

// get reads one resource or page, and returns the range of the next page or "".
func (c *Client) get(ctx context.Context, path, page string, into any) (next string, err error) {
	for delay := time.Second; ; delay *= 2 {
		res, body, err := c.send(ctx, path, page)
		switch {
		case err != nil:
			return "", cmp.Or(context.Cause(ctx), error(unreadable(path).Because("%v", rest.RootCause(err))))
		case res.StatusCode == http.StatusOK || res.StatusCode == http.StatusPartialContent:
			if json.Unmarshal(body, into) != nil { // the error may quote a secret
				return "", unreadable(path).Because("the response is too large, or is not the JSON of version 3 of the API")
			}
			next = res.Header.Get("Next-Range")
			if res.StatusCode == http.StatusOK {
				next = ""
			}
			return next, nil
		case res.StatusCode != http.StatusTooManyRequests && res.StatusCode < 500, delay > maxRetryDelay:
			return "", c.refusal(path, res.StatusCode, body)
		case c.Waiting != nil:
			c.Waiting(delay)
		}
		if err := wait.Sleep(ctx, delay); err != nil {
			return "", err
		}
	}
}

func (c *Client) send(ctx context.Context, path, page string) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(cmp.Or(c.URL, DefaultURL), "/")+path, nil)
	if err != nil {
		return nil, nil, err
	}
	req.Header.Set("Accept", "application/vnd.heroku+json; version=3")
	req.Header.Set("Authorization", "Bearer "+c.Token.Reveal())
	if page != "" {
		req.Header.Set("Range", page)
	}
	client := http.Client{Transport: c.Transport, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	return res, body, err
}

func (c *Client) refusal(path string, status int, body []byte) error {
	var reply struct{ Message string }
	_ = json.Unmarshal(body, &reply) // the status is enough without it
	message := strings.ReplaceAll(cmp.Or(reply.Message, http.StatusText(status)), c.Token.Reveal(), "…")
	e := unreadable(path).Because("it responded with %d: %s", status, format.Excerpt(message, 200))
	switch status {
	case http.StatusUnauthorized:
		e.Kind, e.Hint = cluster.KindInvalid, "set HEROKU_API_KEY to a valid token, such as that of heroku auth:token"
	case http.StatusForbidden:
		e.Kind, e.Hint = cluster.KindInvalid, "use the token of a collaborator who may read the app's config vars"
	case http.StatusNotFound:
		e.Kind, e.Hint = cluster.KindNotFound, "check the app's name with heroku apps --all"
	case http.StatusTooManyRequests:
		e.Hint = "pause other programs that use this Heroku account, and try again"
	}
	return e
}
