package githubapp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"paas/cluster"
	"paas/server/auth/signin"
	"paas/server/control/outgoing"
)

const maxRedirects = 3

// request is a call of GitHub's REST API.
type request struct {
	server, method, path string
	jwt                  cluster.Redacted // "" sends no credentials
	body                 any              // nil sends none
}

// response is what callers need besides the body. It is zero if GitHub did not respond.
type response struct {
	status int
	// path is the request's path after redirects.
	path string
}

func unavailable(server, reason string) *cluster.Error {
	return cluster.Errorf(cluster.KindUnavailable, "github", "the request to %s failed", server).
		Because("%s", outgoing.Excerpt(reason)).WithHint("check that the servers can reach it, then try again")
}

// call decodes a successful response into result. Its errors never contain the path, which may hold a code.
func (m *Manager) call(ctx context.Context, r request, result any) (response, error) {
	var body bytes.Buffer
	if r.body != nil {
		if err := json.NewEncoder(&body).Encode(r.body); err != nil {
			return response{}, fmt.Errorf("encode a request to GitHub: %w", err)
		}
	}
	req, err := http.NewRequestWithContext(ctx, r.method, signin.GitHubAPIURL(r.server)+r.path, &body)
	if err != nil {
		return response{}, unavailable(r.server, "its URL is not valid")
	}
	req.Header.Set("Accept", "application/vnd.github+json")
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "paas")
	if r.jwt != "" {
		req.Header.Set("Authorization", "Bearer "+r.jwt.Reveal())
	}
	client, err := signin.NewHTTPClient("", m.Guard(true)) // an owner chose the server
	if err != nil {
		return response{}, err
	}
	client.CheckRedirect = sameHost
	resp, err := client.Do(req)
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			err = e.Err
		}
		return response{}, unavailable(r.server, err.Error())
	}
	defer resp.Body.Close()
	return response{resp.StatusCode, resp.Request.URL.Path}, decode(r.server, resp, result)
}

// sameHost follows the redirects of a renamed repository.
func sameHost(next *http.Request, via []*http.Request) error {
	if len(via) > maxRedirects || next.URL.Host != via[0].URL.Host {
		return http.ErrUseLastResponse
	}
	return nil
}

func decode(server string, resp *http.Response, result any) error {
	if resp.StatusCode/100 == 2 {
		if json.NewDecoder(resp.Body).Decode(result) != nil {
			return unavailable(server, "its response is not the JSON of GitHub's API")
		}
		return nil
	}
	var problem struct {
		Message string `json:"message"`
	}
	_ = json.NewDecoder(resp.Body).Decode(&problem) // the message is optional
	e := unavailable(server, fmt.Sprintf("status %d %s", resp.StatusCode, problem.Message))
	if resp.StatusCode == http.StatusUnauthorized {
		return e.WithFix("check the server's clock, and that the App and its key still exist at GitHub", "paas source github")
	}
	return e.WithHint("check the App's installation at GitHub, then try again")
}
