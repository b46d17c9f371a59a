package apitest

import (
	"cmp"
	"context"
	"net/url"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) CreateCIRule(ctx context.Context, in api.CreateCIRule) (*api.NewCIRule, error) {
	d, err := f.read(ctx, "CreateCIRule", in.Name, in.Scope, in.Apps, in.Issuer, in.Claims)
	return &api.NewCIRule{Audience: "https://apps.example.com", Token: cluster.Token{ID: "0123456789ab", Name: in.Name,
		Scope: in.Scope, Apps: in.Apps, ExpiresAt: d.Now.Add(in.TTL), CI: &cluster.CIRule{Issuer: in.Issuer, Claims: in.Claims}}}, err
}

func (f *Fake) ExchangeIDToken(ctx context.Context, in api.IDTokenExchange) (*api.NewToken, error) {
	d, err := f.read(ctx, "ExchangeIDToken", in.IDToken.Reveal(), in.Rule)
	return &api.NewToken{Token: cluster.Token{ID: "0123456789ab", Name: "ci", Scope: cluster.ScopeDeploy}, Text: d.TokenText}, err
}

func (f *Fake) AddSSHKey(ctx context.Context, in api.AddSSHKey) (*cluster.Token, error) {
	d, err := f.read(ctx, "AddSSHKey", in.PublicKey, in.Name, in.ReadOnly, in.Apps)
	return &cluster.Token{ID: "0123456789ab", Name: cmp.Or(in.Name, "laptop"), Scope: cluster.ScopeDeploy, Apps: in.Apps,
		ExpiresAt: d.Now.Add(in.TTL), SSHKey: &cluster.SSHKey{PublicKey: in.PublicKey, Fingerprint: "SHA256:user"}}, err
}

func (f *Fake) SSHAccess(ctx context.Context) (*api.SSHAccess, error) {
	return &api.SSHAccess{Servers: []api.SSHServer{{Name: "h1", Address: "192.0.2.10:2222"}},
		HostKey: "ssh-ed25519 AAAA", Fingerprint: "SHA256:host"}, f.record(ctx, "SSHAccess")
}

// gitHubApp is the App that every Fake has.
func gitHubApp() *api.GitHubAppInfo {
	a := cluster.GitHubApp{URL: "https://github.example.com", ID: 7, Name: "paas apps.example.com", Owner: "acme",
		PageURL: "https://github.example.com/github-apps/paas", CreatedBy: "maria"}
	return &api.GitHubAppInfo{GitHubApp: a, InstallURL: a.InstallURL(), HookURL: "https://apps.example.com/v1/hooks/github",
		Apps: []cluster.AppName{"shop"}}
}

func (f *Fake) GitHubApp(ctx context.Context) (*api.GitHubAppInfo, error) {
	return gitHubApp(), f.record(ctx, "GitHubApp")
}

func (f *Fake) GitHubManifest(ctx context.Context, in api.GitHubManifestRequest) (*api.GitHubManifest, error) {
	action := cmp.Or(in.URL, gitHubApp().URL) + "/settings/apps/new?" + url.Values{"state": {"state"}}.Encode()
	return &api.GitHubManifest{Action: action, Manifest: "{}", Webhook: true}, f.record(ctx, "GitHubManifest", in.URL, in.Organization)
}

func (f *Fake) CreateGitHubApp(ctx context.Context, in api.CreateGitHubApp) (*api.GitHubAppInfo, error) {
	return gitHubApp(), f.record(ctx, "CreateGitHubApp", in.Code.Reveal(), in.State)
}
