package ui

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/netip"

	"paas/api"
	"paas/cluster"
)

type accountPage struct {
	Me      *api.Actor
	May     string
	Factors *api.Factors // nil for a token without a user
	// PasskeyURL is an address of the dashboard at which passkeys work; "" if they work at the current one.
	PasskeyURL string
	Tokens     []tokenRow
}

// showAccount shows the signed-in user's own settings.
func showAccount(ctx context.Context, v *visit) (*view, error) {
	held := v.actor.EffectiveRights()
	p := &accountPage{Me: v.actor, May: held.String()}
	if v.actor.Personal {
		f, err := v.api.Factors(ctx)
		if err != nil {
			return nil, err
		}
		p.Factors = f
		if p.Tokens, err = v.ownTokens(ctx); ignoreForbidden(err) != nil {
			return nil, err
		}
		if !hasHostName(v.request) {
			p.PasskeyURL = namedAddress(v.request, v.status.Domain)
		}
	}
	page := v.clusterView("account", "Account", "/account")
	page.Request, page.Body = "/v1/whoami", p
	return page, nil
}

func changePassword(ctx context.Context, v *visit) (string, error) {
	return "/account", v.api.ChangePassword(ctx,
		api.ChangePassword{Old: cluster.Redacted(v.request.PostFormValue("old")),
			New: cluster.Redacted(v.request.PostFormValue("new"))})
}

// codesPage is a step of the TOTP setup: the key for an authenticator app, or the recovery codes.
type codesPage struct {
	Problem          string
	QRCode           *qrCode
	Key, URL, Ticket string
	Recovery         []string
}

// startCodes shows a new key.
func startCodes(ctx context.Context, v *visit) (*view, error) {
	s, err := v.api.StartCodes(ctx)
	if err != nil {
		return nil, err
	}
	return v.keyView(&codesPage{Key: s.Key.Reveal(), URL: s.URL.Reveal(), Ticket: s.Ticket.Reveal()})
}

func (v *visit) keyView(p *codesPage) (*view, error) {
	var err error
	if p.QRCode, err = qrCodeOf(p.URL); err != nil {
		return nil, cluster.Invalid("key", "no setup key to show").
			WithHint("start again from the Account page").Wrap(err)
	}
	page := v.clusterView("codes", "Two-factor authentication", "/account")
	page.Body = p
	return page, nil
}

// turnOnCodes shows the recovery codes, or the same key again if the code is wrong.
func turnOnCodes(ctx context.Context, v *visit) (*view, error) {
	form := v.request.PostFormValue
	made, err := v.api.TurnOnCodes(ctx,
		api.TurnOnCodes{Ticket: cluster.Redacted(form("ticket")), Code: cluster.Redacted(form("code"))})
	if codeOf(err) == api.CodeWrongCode {
		return v.keyView(&codesPage{Problem: sentence(err), Key: form("secret"), URL: form("url"), Ticket: form("ticket")})
	}
	return v.recoveryView(made, err)
}

func renewRecoveryCodes(ctx context.Context, v *visit) (*view, error) {
	return v.recoveryView(v.api.RenewRecoveryCodes(ctx, api.Code{Code: cluster.Redacted(v.request.PostFormValue("code"))}))
}

func (v *visit) recoveryView(made *api.RecoveryCodes, err error) (*view, error) {
	if err != nil {
		return nil, err
	}
	p := &codesPage{}
	for _, code := range made.Codes {
		p.Recovery = append(p.Recovery, code.Reveal())
	}
	page := v.clusterView("codes", "Recovery codes", "/account")
	page.Body = p
	return page, nil
}

func turnOffCodes(ctx context.Context, v *visit) (string, error) {
	return "/account", v.api.TurnOffCodes(ctx, api.Code{Code: cluster.Redacted(v.request.PostFormValue("code"))})
}

// codeOf returns the code of an API error, or "".
func codeOf(err error) string {
	var e *cluster.Error
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

func askResetLogin(_ context.Context, v *visit) (*view, error) {
	name := v.request.PathValue("user")
	return confirm(v.clusterView("", "Users", "/people"), &confirmation{Question: "Reset the credentials of " + name + "?",
		Text: []string{"This removes the user's password, two-factor authentication and passkeys, and signs them " +
			"out of all browsers. You get a link to send them, so that they can choose a new password."},
		Action: "/people/" + name + "/reset", Button: "Reset credentials", Keep: "Cancel", Back: "/people", Risky: true},
		"paas users reset-login "+name), nil
}

func resetLogin(ctx context.Context, v *visit) (*view, error) {
	name := cluster.UserName(v.request.PathValue("user"))
	link, err := v.api.ResetLogin(ctx, name)
	if err != nil {
		return nil, err
	}
	return v.linkView(ctx, name, link)
}

// hasHostName reports whether the browser opened the dashboard by a host name. Passkeys do not work for IP addresses.
func hasHostName(r *http.Request) bool {
	host := hostOf(r)
	_, err := netip.ParseAddr(host)
	return host != "" && err != nil
}

// hostOf returns the host of the browser's address, without the port.
func hostOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		host = r.Host
	}
	if len(host) > 1 && host[0] == '[' {
		host = host[1 : len(host)-1]
	}
	return host
}

// namedAddress returns the dashboard's address under the cluster's domain.
func namedAddress(r *http.Request, domain cluster.Hostname) string {
	if domain != "localhost" {
		return "https://" + string(domain)
	}
	_, port, _ := net.SplitHostPort(r.Host) // without one it is the default
	if secure(r) || port == "" {
		return "http://localhost"
	}
	return "http://localhost:" + port
}

// originOf returns the request's Origin header.
func originOf(r *http.Request) api.PasskeyOrigin {
	return api.PasskeyOrigin{Origin: r.Header.Get("Origin")}
}

// passkeyResponse reads the browser's response to a WebAuthn challenge from the form.
func passkeyResponse(r *http.Request) api.PasskeyResponse {
	return api.PasskeyResponse{Ticket: cluster.Redacted(r.PostFormValue("ticket")),
		Credential: cluster.Redacted(r.PostFormValue("answer"))}
}

// askPasskey sends a WebAuthn login challenge to the script of the login page.
func (d *Dashboard) askPasskey(w http.ResponseWriter, r *http.Request) {
	q, err := d.config.API.As("", r.RemoteAddr, nil).AskPasskey(r.Context(), originOf(r))
	d.sendChallenge(w, q, err)
}

// startPasskey sends a WebAuthn registration challenge to the script of the account page.
func (d *Dashboard) startPasskey(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	if err == nil {
		err = v.checkForm()
	}
	var q *api.PasskeyQuestion
	if err == nil {
		q, err = v.api.StartPasskey(r.Context(), originOf(r))
	}
	d.sendChallenge(w, q, err)
}

func (d *Dashboard) sendChallenge(w http.ResponseWriter, q *api.PasskeyQuestion, err error) {
	if err != nil {
		http.Error(w, sentence(err), api.StatusOf(cluster.KindOf(err)))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"ticket": q.Ticket, "options": json.RawMessage(q.Options)}) // fails only if the browser has left
}

// signInWithPasskey signs in the owner of the passkey. After a password, only that user's passkeys are accepted.
func (d *Dashboard) signInWithPasskey(w http.ResponseWriter, r *http.Request) {
	made, err := d.config.API.As("", r.RemoteAddr, nil).UsePasskey(r.Context(), api.UsePasskey{PasskeyResponse: passkeyResponse(r),
		User: cluster.UserName(r.PostFormValue("user")), Name: browserName(r.UserAgent())})
	if err != nil {
		d.renderLogin(w, r, api.StatusOf(cluster.KindOf(err)),
			loginPage{Title: "Sign in", Problem: sentence(err), Login: true, To: r.PostFormValue("to")})
		return
	}
	d.signedIn(w, r, made)
}

func addPasskey(ctx context.Context, v *visit) (string, error) {
	name := cmp.Or(v.request.PostFormValue("name"), browserName(v.request.UserAgent()))
	return "/account", v.api.AddPasskey(ctx,
		api.AddPasskey{PasskeyResponse: passkeyResponse(v.request), Name: name,
			Password: cluster.Redacted(v.request.PostFormValue("password"))})
}

func removePasskey(ctx context.Context, v *visit) (string, error) {
	return "/account", v.api.RemovePasskey(ctx, v.request.PathValue("id"))
}
