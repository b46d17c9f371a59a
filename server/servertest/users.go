package servertest

import (
	"net/url"

	"paas/api"
	"paas/cluster"
)

// Invite creates a user, and returns a client that is logged in with the invitation.
func (h *Host) Invite(in api.CreateUser) *api.Client {
	h.T.Helper()
	if _, err := h.Client.CreateUser(h.T.Context(), in); err != nil {
		h.T.Fatal(err)
	}
	return h.enter(in.Name)
}

// enter uses an invitation as the dashboard does.
func (h *Host) enter(name cluster.UserName) *api.Client {
	h.T.Helper()
	link, err := h.Client.InviteUser(h.T.Context(), name)
	if err != nil {
		h.T.Fatal(err)
	}
	u, err := url.Parse(link.URL)
	if err != nil || u.Path != "/enter" {
		h.T.Fatalf("the invitation leads to %s: %v", link.URL, err)
	}
	made, err := h.As(u.Query().Get("token")).Login(h.T.Context(), api.Login{Name: "Firefox", Session: true})
	if err != nil {
		h.T.Fatal(err)
	}
	return h.As(made.Text)
}

// AgentToken returns a token for a coding agent, created by the given client.
func (h *Host) AgentToken(by *api.Client, r cluster.Restriction, apps ...cluster.AppName) string {
	h.T.Helper()
	made, err := by.CreateToken(h.T.Context(), api.CreateToken{Name: "coder", Scope: cluster.ScopeDeploy, Restriction: r, Apps: apps})
	h.Must(err)
	return made.Text
}
