package main

import (
	"context"

	"paas/api"
	"paas/cluster"
)

// Provider returns a provider with groups and several redirect URLs.
func (m *fakeCluster) Provider(context.Context) (*api.ProviderInfo, error) {
	return &api.ProviderInfo{HasSecret: true,
		Redirects: []string{"https://apps.example.com" + api.SignInPath, "https://192.0.2.10:7443" + api.SignInPath},
		Provider: cluster.Provider{Issuer: "https://id.example.com/realms/main", Name: "Example ID", ClientID: "paas",
			GroupsClaim: "groups", Session: cluster.DefaultProviderSession,
			Groups: []cluster.GroupRole{{Group: "ops", Role: cluster.RoleOperator},
				{Group: "shop-team", Role: cluster.RoleDeveloper, App: "shop"}}, Default: cluster.RoleViewer,
			Domains: []string{"example.com"}}}, nil
}

// SignInWays names the same provider.
func (m *fakeCluster) SignInWays(context.Context) (*api.SignInWays, error) {
	return &api.SignInWays{Provider: "Example ID"}, nil
}
