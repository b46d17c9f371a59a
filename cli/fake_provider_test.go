package cli

import (
	"cmp"
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

func (f *fake) Provider(context.Context) (*api.ProviderInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.provider == nil {
		return &api.ProviderInfo{Redirects: []string{"https://paas.example.com" + api.SignInPath}}, nil
	}
	return f.provider, nil
}

func (f *fake) SetProvider(ctx context.Context, in api.SetProvider) (*api.ProviderInfo, error) {
	p := cluster.Provider{Issuer: in.Issuer, Name: cmp.Or(in.Name, "id.example.com"), ClientID: in.ClientID,
		Groups: in.Groups, GroupsClaim: cmp.Or(in.GroupsClaim, "groups"), Default: in.Default,
		Domains: in.Domains, Session: cmp.Or(in.Session, 24*time.Hour), CreatedAt: born, CreatedBy: "maria"}
	if err := p.Validate(); err != nil {
		return nil, err
	}
	f.mu.Lock()
	f.provider = &api.ProviderInfo{Provider: p, HasSecret: in.ClientSecret != "",
		Redirects: []string{"https://paas.example.com" + api.SignInPath}}
	f.mu.Unlock()
	return f.Provider(ctx)
}

func (f *fake) RemoveProvider(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.provider = nil
	return nil
}

func (f *fake) SignInWays(context.Context) (*api.SignInWays, error) { return &api.SignInWays{}, nil }

func (f *fake) BeginSignIn(context.Context, api.BeginSignIn) (*api.BegunSignIn, error) {
	return &api.BegunSignIn{}, nil
}

func (f *fake) FinishSignIn(context.Context, api.FinishSignIn) (*api.NewToken, error) {
	return &api.NewToken{Text: fakeToken}, nil
}
