package account

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/netip"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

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
	if web.Secure(r) || port == "" {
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
func (h handler) askPasskey(w http.ResponseWriter, r *http.Request) {
	q, err := h.Anonymous(r).AskPasskey(r.Context(), originOf(r))
	h.sendChallenge(w, q, err)
}

// startPasskey sends a WebAuthn registration challenge to the script of the account page.
func (h handler) startPasskey(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err == nil {
		err = v.CheckForm()
	}
	var q *api.PasskeyQuestion
	if err == nil {
		q, err = v.API.StartPasskey(r.Context(), originOf(r))
	}
	h.sendChallenge(w, q, err)
}

func (h handler) sendChallenge(w http.ResponseWriter, q *api.PasskeyQuestion, err error) {
	if err != nil {
		http.Error(w, humanize.Sentence(err), rest.StatusOf(cluster.KindOf(err)))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"ticket": q.Ticket, "options": json.RawMessage(q.Options)}) // fails only if the browser has left
}

// signInWithPasskey signs in the owner of the passkey. After a password, only that user's passkeys are accepted.
func (h handler) signInWithPasskey(w http.ResponseWriter, r *http.Request) {
	made, err := h.Anonymous(r).UsePasskey(r.Context(), api.UsePasskey{PasskeyResponse: passkeyResponse(r),
		User: cluster.UserName(r.PostFormValue("user")), Name: browserName(r.UserAgent())})
	if err != nil {
		h.renderLogin(w, r, rest.StatusOf(cluster.KindOf(err)),
			loginPage{Title: "Sign in", Problem: humanize.Sentence(err), Login: true, To: r.PostFormValue("to")})
		return
	}
	h.signedIn(w, r, made)
}

func addPasskey(ctx context.Context, v *web.Visit) (string, error) {
	name := cmp.Or(v.Request.PostFormValue("name"), browserName(v.Request.UserAgent()))
	return "/account", v.API.AddPasskey(ctx,
		api.AddPasskey{PasskeyResponse: passkeyResponse(v.Request), Name: name,
			Password: cluster.Redacted(v.Request.PostFormValue("password"))})
}

func removePasskey(ctx context.Context, v *web.Visit) (string, error) {
	return "/account", v.API.RemovePasskey(ctx, v.Request.PathValue("id"))
}
