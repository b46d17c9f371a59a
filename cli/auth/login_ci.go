package auth

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
)

// idTokenTimeout limits the request for an ID token.
const idTokenTimeout = 30 * time.Second

// defaultAudience is derived from what the user typed. If a server could choose it, it could get ID tokens for other
// services.
func defaultAudience(server *url.URL) string { return "https://" + strings.ToLower(server.Hostname()) }

// loginFromCI exchanges a CI job's ID token for a token, saves it as the current context, and sets up git.
func loginFromCI(ctx context.Context, in *command.Invocation) error {
	if in.IsSet("token") {
		return cluster.Invalid("arguments", "--ci and --token cannot be combined").WithHint("omit one of them")
	}
	port := "443" // port 7443 never has a public certificate
	if in.IsSet("ca") || in.IsSet("ca-fingerprint") {
		port = "7443"
	}
	at, err := serverURL(in.Arg(0), port)
	if err != nil {
		return err
	}
	t, err := loginTarget(in, at)
	if err != nil {
		return err
	}
	id, err := jobIDToken(ctx, in.Env, cmp.Or(in.String("audience"), defaultAudience(at)))
	if err != nil {
		return err
	}
	if t.CA, err = loginAuthority(ctx, in, at); err != nil {
		return err
	}
	client, err := t.Client(in.Version)
	if err != nil {
		return err
	}
	made, err := client.ExchangeIDToken(ctx, api.IDTokenExchange{IDToken: id, Rule: in.String("rule")})
	if err != nil {
		return err
	}
	t.Token = cluster.Redacted(made.Text)
	who, err := SaveLogin(ctx, in, t)
	if err != nil {
		return err
	}
	if in.Env("PAAS_TOKEN") != "" || in.Env("PAAS_SERVER") != "" {
		in.Out.Warnf("PAAS_TOKEN or PAAS_SERVER is set, and overrides this login")
	}
	if err := in.Print(who, func(o *display.Output) {
		o.Done("logged in as %s (%s) until %s", who.Name, roleText(who.EffectiveRights()), made.ExpiresAt.Local().Format(time.TimeOnly))
	}); err != nil {
		return err
	}
	return addJobRemote(ctx, in, t.Name, made.Apps)
}

// addJobRemote adds the git remote "paas" if the job is in a work tree and may use exactly one app.
func addJobRemote(ctx context.Context, in *command.Invocation, name string, apps []cluster.AppName) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	root := command.RepositoryRoot(dir)
	if root == "" || len(apps) != 1 {
		if !in.Out.JSON {
			in.Out.Next("paas git remote -a APP")
		}
		return nil
	}
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	if in.Target, err = files.Lookup(name); err != nil {
		return err
	}
	if in.Client, err = in.Target.Client(in.Version); err != nil {
		return err
	}
	app, err := in.Client.App(ctx, apps[0])
	if err != nil {
		return err
	}
	return deploy.LinkRemote(ctx, in, root, "paas", app)
}

// jobIDToken returns PAAS_ID_TOKEN, or else requests a token from the runner of GitHub Actions or Forgejo Actions.
func jobIDToken(ctx context.Context, env func(string) string, audience string) (cluster.Redacted, error) {
	if token := strings.TrimSpace(env("PAAS_ID_TOKEN")); token != "" {
		return cluster.Redacted(token), nil
	}
	address, bearer := env("ACTIONS_ID_TOKEN_REQUEST_URL"), env("ACTIONS_ID_TOKEN_REQUEST_TOKEN")
	if address != "" && bearer != "" {
		return requestIDToken(ctx, address, cluster.Redacted(bearer), audience)
	}
	e := cluster.Invalid("id_token", "this job has no ID token").
		Because("neither PAAS_ID_TOKEN nor ACTIONS_ID_TOKEN_REQUEST_URL is set")
	switch { // Forgejo and Gitea also set GITHUB_ACTIONS
	case env("FORGEJO_ACTIONS") != "":
		return "", e.WithHint("add to the workflow: enable-openid-connect: true")
	case env("GITEA_ACTIONS") != "":
		return "", e.WithHint("Gitea has no ID tokens; store a token instead: paas token create ci --app APP")
	case env("GITHUB_ACTIONS") != "":
		return "", e.WithHint("add to the job: permissions: {contents: read, id-token: write}")
	case env("GITLAB_CI") != "":
		return "", e.WithHint("add to the job: id_tokens: {PAAS_ID_TOKEN: {aud: " + audience + "}}")
	}
	return "", e.WithHint("run it in a job of GitHub Actions, GitLab or Forgejo; see: paas help login")
}

func requestIDToken(ctx context.Context, address string, bearer cluster.Redacted, audience string) (cluster.Redacted, error) {
	failed := cluster.Errorf(cluster.KindUnavailable, "id_token", "cannot get an ID token from the CI system").
		WithHint("run the job again")
	ctx, cancel := context.WithTimeout(ctx, idTokenTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", failed.Because("ACTIONS_ID_TOKEN_REQUEST_URL is not a URL")
	}
	query := req.URL.Query()
	query.Set("audience", audience)
	req.URL.RawQuery = query.Encode()
	req.Header.Set("Authorization", "Bearer "+bearer.Reveal())
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", failed.Because("%v", rest.RootCause(err))
	}
	defer resp.Body.Close()
	var result struct {
		Value string `json:"value"`
	}
	if resp.StatusCode != http.StatusOK || json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&result) != nil || result.Value == "" {
		return "", failed.Because("%s returned status %d without a token", req.URL.Host, resp.StatusCode)
	}
	return cluster.Redacted(result.Value), nil
}
