package auth

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/urlpath"
	"paas/identity/visit"
)

func (s *userService) CreateVisit(ctx context.Context, in api.CreateVisit) (*api.Visit, error) {
	if err := in.App.Validate(); err != nil {
		return nil, err
	}
	invalid := cluster.Invalid("visit", "the sign-in request is not valid").WithHint("open the app in a browser again")
	page, err := url.Parse(in.URL)
	if err != nil || page.Host == "" || len(in.URL) > visit.MaxRequestBytes {
		return nil, invalid.Because("the url %s must be absolute, with at most %d bytes", cluster.Quote(in.URL), visit.MaxRequestBytes)
	}
	if !visit.ValidBrowserID(in.Browser) {
		return nil, invalid.Because("the browser ID %s must have 32 hexadecimal digits", cluster.Quote(in.Browser))
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	session, err := st.Token(rest.ActorFrom(ctx).Token)
	if err != nil || !session.Session || !session.Whole() {
		return nil, invalid.Because("it requires the browser session of a user, not a token").WithHint("sign in with your own account")
	}
	user, app := cmp.Or(string(session.User), "token:"+string(session.ID)), st.LookupApp(in.App)
	if !st.MayVisit(session, app) {
		return nil, cluster.Errorf(cluster.KindForbidden, "role", "you have no access to %s", in.App).
			Because("you are signed in as %s, who has no role in this app", user).
			WithFix("ask an owner for the role", "paas access add %s --role visitor -a %s", user, in.App)
	}
	origin, host := page.Scheme+"://"+page.Host, cluster.Hostname(page.Hostname())
	rt, ports := signInRoute(st, in.App, page), s.WebPorts()
	// Any other port may be the public port of another app.
	if rt == nil || !slices.Contains([]string{ports.URL(host), ports.SecureURL(host), "https://" + string(host)}, origin) {
		return nil, invalid.Because("%s is not an address at which %s requires sign-in", cluster.Quote(in.URL), in.App)
	}
	// The DNS of a custom domain may point to another site, which could redeem the code as this user.
	if host != st.Settings().Host(in.App) && in.Confirmed != string(host) {
		return &api.Visit{Confirm: string(host)}, nil
	}
	now := time.Now().UTC()
	signer := visit.Signer{Key: visit.Key(s.Sealer, app), Address: string(host) + rt.Path, Browser: in.Browser}
	code := signer.Sign(visit.InURL, visit.Ticket{User: user, Session: session.ID, Index: st.Index(), IssuedAt: now,
		ExpiresAt: cmp.Or(session.ExpiresAt, now.Add(sessionLife)), Target: page.RequestURI()})
	return &api.Visit{URL: origin + rt.Path + visit.CallbackPath + "?code=" + code}, nil
}

func (s *userService) Sites(ctx context.Context) ([]api.Site, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	all := []api.Site{}
	session, err := st.Token(rest.ActorFrom(ctx).Token)
	if err != nil { // the caller is no browser
		return all, nil
	}
	for app := range st.Apps() {
		if st.Temporary(app) || !st.MayVisit(session, app) {
			continue
		}
		if routes := st.RoutesOf(app.Name, nil); routes != nil {
			if i := slices.IndexFunc(routes.Routes, isSite); i >= 0 {
				all = append(all, api.Site{App: app.Name, URL: s.WebPorts().URL(routes.Routes[i].Host) + routes.Routes[i].Path})
			}
		}
	}
	return all, nil
}

// isSite reports whether a browser can be sent to a route in order to sign in.
func isSite(rt cluster.Route) bool {
	return rt.Traffic.RequiresSignIn() && rt.Redirect == "" && rt.RedirectURL == "" && !strings.HasPrefix(string(rt.Host), "*")
}

// signInRoute returns the app's route for a URL, or nil if it has none that requires sign-in.
func signInRoute(st *cluster.State, app cluster.AppName, page *url.URL) (best *cluster.Route) {
	routes, host := st.RoutesOf(app, nil), cluster.Hostname(page.Hostname())
	if routes == nil || host.Validate() != nil {
		return nil
	}
	if !slices.ContainsFunc(routes.Routes, func(rt cluster.Route) bool { return rt.Host == host }) {
		if st.RootApp(host) != nil || st.AnyDomainOn(host) != nil { // another app has the host
			return nil
		}
		_, parent, _ := strings.Cut(string(host), ".")
		host = cluster.Hostname("*." + parent)
	}
	for _, rt := range routes.Routes {
		matches := rt.Host == host && (rt.Path == "" || urlpath.HasPrefix(page.EscapedPath(), rt.Path))
		if matches && (best == nil || len(rt.Path) > len(best.Path)) {
			best = &rt
		}
	}
	if best == nil || !best.Traffic.RequiresSignIn() || best.Redirect != "" || best.RedirectURL != "" {
		return nil
	}
	return best
}
