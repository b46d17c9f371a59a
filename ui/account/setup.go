package account

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// needsOwner reports whether a new session should create the first owner's account: it has an owner's rights and no
// user, and the cluster has no users.
func needsOwner(ctx context.Context, client *api.Client, t *api.NewToken) bool {
	if t.User != "" || t.Scope != cluster.ScopeAdmin || len(t.Apps) > 0 {
		return false
	}
	users, err := client.Users(ctx)
	return err == nil && len(users) == 0
}

func showSetup(_ context.Context, v *web.Visit) (*web.View, error) {
	return v.ClusterView("setup", "Create your account", "/account").With("paas users invite NAME --role owner", struct{}{}), nil
}

// setUp creates an owner, and replaces the browser's session with one of that user.
func (h handler) setUp(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err == nil {
		err = v.CheckForm()
	}
	var session *api.NewToken
	if err == nil {
		session, err = h.createOwner(r.Context(), v)
	}
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	if err := v.API.Logout(r.Context()); err != nil {
		h.Log.Warn("cannot revoke the session that created the owner", "err", err)
	}
	h.KeepSession(w, r, session)
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// createOwner invites a new owner, and accepts the invitation in their place.
func (h handler) createOwner(ctx context.Context, v *web.Visit) (*api.NewToken, error) {
	f := v.Form()
	name, password := cluster.UserName(strings.ToLower(f.Text("name"))), f.Password("new")
	if err := cmp.Or(name.Validate(), cluster.ValidatePassword(name, password)); err != nil {
		return nil, err
	}
	if f.Password("again") != password {
		return nil, cluster.Invalid("password", "the account was not created").Because("the two passwords differ")
	}
	if _, err := v.API.CreateUser(ctx, api.CreateUser{Name: name, FullName: f.Text("full"), Role: cluster.RoleOwner}); err != nil {
		return nil, err
	}
	link, err := v.API.InviteUser(ctx, name)
	if err != nil {
		return nil, err
	}
	at, err := url.Parse(link.URL)
	if err != nil {
		return nil, errors.New("the invitation has no valid URL") // the cause would quote its token
	}
	source := v.Request.RemoteAddr
	session, err := h.API.As(cluster.Redacted(at.Query().Get("token")), source, nil).Login(ctx, api.Login{Name: browserName(v.Request.UserAgent()), Session: true})
	if err != nil {
		return nil, err
	}
	return session, h.API.As(cluster.Redacted(session.Text), source, nil).ChangePassword(ctx, api.ChangePassword{New: password})
}
