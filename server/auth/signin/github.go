package signin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/oauth2"

	"paas/cluster"
	"paas/server/control/outgoing"
)

const (
	// gitHubUnknownClient is an error of GitHub's token endpoint, which sends errors with status 200.
	gitHubUnknownClient = "incorrect_client_credentials"
	// gitHubPageSize is the largest page that GitHub's API returns.
	gitHubPageSize = 100
)

// gitHubConfig returns the OAuth configuration of p. It asks for access to organizations only if groups are mapped.
func gitHubConfig(p *cluster.Provider, secret, redirect string) *oauth2.Config {
	scopes := []string{"user:email"}
	if len(p.Groups) > 0 {
		scopes = append(scopes, "read:org")
	}
	return &oauth2.Config{ClientID: p.ClientID, ClientSecret: secret, RedirectURL: redirect, Scopes: scopes,
		Endpoint: oauth2.Endpoint{AuthURL: p.Issuer + "/login/oauth/authorize",
			TokenURL: p.Issuer + "/login/oauth/access_token", AuthStyle: oauth2.AuthStyleInParams}}
}

// GitHubAPIURL returns the root of the REST API for github.com, a subdomain of ghe.com or an Enterprise Server.
func GitHubAPIURL(issuer string) string {
	if host, _ := strings.CutPrefix(issuer, "https://"); issuer == cluster.GitHubURL || strings.HasSuffix(host, ".ghe.com") {
		return "https://api." + host
	}
	return issuer + "/api/v3"
}

// CheckGitHub checks that p is a GitHub server that knows the client ID and secret. It redeems an invalid code, which
// GitHub looks at only after the credentials.
func (c *Client) CheckGitHub(ctx context.Context, p *cluster.Provider, secret string) error {
	client, err := NewHTTPClient(p.CA, c.guard)
	if err != nil {
		return err
	}
	_, err = gitHubConfig(p, secret, "").Exchange(context.WithValue(ctx, oauth2.HTTPClient, client), "paas-check")
	no, responded := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case !responded && err != nil:
		return providerError(ctx, p.Name, err)
	case responded && (no.ErrorCode == gitHubUnknownClient || no.Response.StatusCode == http.StatusNotFound):
		return cluster.Invalid("client_id", "%s does not know this client ID and secret", p.Issuer).
			WithHint("copy both from the OAuth app's page, under Settings, Developer settings")
	case responded && no.ErrorCode != "" && no.Response.StatusCode == http.StatusOK: // usually bad_verification_code
		return nil
	}
	return cluster.Invalid("issuer", "%s did not respond as a GitHub server", p.Issuer).Wrap(err).
		WithHint("use the address of its home page, such as https://github.example.com")
}

// finishAtGitHub exchanges the code for a token, with which it reads the user. The token is not kept.
func (c *Client) finishAtGitHub(ctx context.Context, p *cluster.Provider, secret string, q *Attempt, code string) (*User, error) {
	client, err := NewHTTPClient(p.CA, c.guard)
	if err != nil {
		return nil, err
	}
	token, err := gitHubConfig(p, secret, q.Redirect).
		Exchange(context.WithValue(ctx, oauth2.HTTPClient, client), code, oauth2.VerifierOption(q.Verifier))
	if err != nil {
		return nil, exchangeError(ctx, p, err)
	}
	api := gitHubAPI{client, GitHubAPIURL(p.Issuer), token.AccessToken}
	who, err := api.user(ctx, p)
	if err == nil && len(p.Groups) > 0 { // an incomplete list would take roles away, so errors fail the sign-in
		who.Groups, err = api.groups(ctx)
	}
	if err != nil {
		return nil, providerError(ctx, p.Name, err)
	}
	return who, nil
}

// gitHubAPI calls GitHub's REST API as one user.
type gitHubAPI struct {
	client      *http.Client
	root, token string
}

// user returns the user without groups. The subject is the numeric ID, because a login name can be reassigned.
func (g gitHubAPI) user(ctx context.Context, p *cluster.Provider) (*User, error) {
	var account struct {
		ID   int64
		Name string
	}
	if _, err := g.get(ctx, "/user", nil, &account); err != nil {
		return nil, err
	}
	if account.ID <= 0 {
		return nil, errors.New("GET /user returned no ID")
	}
	emails, err := listAll[struct {
		Email             string
		Primary, Verified bool
	}](ctx, g, "/user/emails")
	who := &User{Subject: strconv.FormatInt(account.ID, 10), Name: account.Name}
	for _, e := range emails {
		switch address := strings.ToLower(e.Email); {
		case e.Primary && (e.Verified || p.TrustEmail && p.Issuer != cluster.GitHubURL):
			who.Claimed, who.Email = address, address
		case e.Primary:
			who.Claimed = address
		case e.Verified:
			who.OtherEmails = append(who.OtherEmails, address)
		}
	}
	return who, err
}

// groups returns the user's organizations, and teams as ORGANIZATION/TEAM, sorted and in lower case.
func (g gitHubAPI) groups(ctx context.Context) ([]string, error) {
	type organization struct{ Login string }
	organizations, err := listAll[organization](ctx, g, "/user/orgs")
	if err != nil {
		return nil, err
	}
	teams, err := listAll[struct {
		Slug         string
		Organization organization
	}](ctx, g, "/user/teams")
	var all []string
	for _, o := range organizations {
		all = append(all, strings.ToLower(o.Login))
	}
	for _, t := range teams {
		all = append(all, strings.ToLower(t.Organization.Login+"/"+t.Slug))
	}
	all = slices.DeleteFunc(all, func(g string) bool { return cluster.ValidateLine("group", g) != nil })
	slices.Sort(all)
	return slices.Compact(all), err
}

// listAll reads all pages of a list. It numbers the pages itself, so that the token never goes to a URL from a response.
func listAll[T any](ctx context.Context, g gitHubAPI, path string) (all []T, err error) {
	for page := 1; page <= maxGroups/gitHubPageSize; page++ {
		var items []T
		query := url.Values{"per_page": {strconv.Itoa(gitHubPageSize)}, "page": {strconv.Itoa(page)}}
		more, err := g.get(ctx, path, query, &items)
		all = append(all, items...)
		if err != nil || !more {
			return all, err
		}
	}
	return nil, fmt.Errorf("GET %s returned more than %d entries", path, maxGroups)
}

// get decodes a response into out, and reports whether it has a next page.
func (g gitHubAPI) get(ctx context.Context, path string, query url.Values, out any) (more bool, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, g.root+path, nil)
	if err != nil {
		return false, err
	}
	r.URL.RawQuery = query.Encode()
	r.Header.Set("Authorization", "Bearer "+g.token)
	r.Header.Set("Accept", "application/vnd.github+json")
	r.Header.Set("User-Agent", "paas")
	resp, err := g.client.Do(r)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		var problem struct{ Message string }
		_ = json.NewDecoder(resp.Body).Decode(&problem) // the status is enough
		return false, fmt.Errorf("GET %s returned %d %s", path, resp.StatusCode, outgoing.Excerpt(problem.Message))
	}
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return false, fmt.Errorf("read the response to GET %s: %w", path, err)
	}
	return strings.Contains(resp.Header.Get("Link"), `rel="next"`), nil
}
