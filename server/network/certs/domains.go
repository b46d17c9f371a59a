package certs

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// domainService implements api.DomainService.
type domainService struct{ *Manager }

// Domains implements api.DomainService.
func (s *domainService) Domains(ctx context.Context, name cluster.AppName) ([]api.DomainInfo, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if app.Service != nil {
		return []api.DomainInfo{}, nil
	}
	var out []api.DomainInfo
	for i, d := range defaultDomains(st, app) {
		out = append(out, s.info(st, d))
		out[i].Default = true
	}
	for d := range st.DomainsOf(name) {
		out = append(out, s.info(st, *d))
	}
	for _, d := range st.DerivedPaths(app) {
		info := s.info(st, d)
		info.Default = true
		out = append(out, info)
	}
	s.describe(ctx, st, out)
	return out, nil
}

func (s *domainService) info(st *cluster.State, d cluster.Domain) api.DomainInfo {
	in := api.DomainInfo{Domain: d, TLS: "acme", Warning: pathWarning(st, d)}
	if d.Host.Private() || s.ACME().Directory == "" {
		in.TLS = "internal"
	}
	if c := st.Coverage().Of(d.Host); c != nil && c.Ordered {
		in.TLS = "acme"
	} else if c != nil {
		in.TLS = "uploaded"
	}
	return in
}

// written returns the host name that people mean: in any case, with a dot at its end, or
// with letters that DNS writes in punycode.
func written(h cluster.Hostname) cluster.Hostname {
	name := strings.TrimSuffix(strings.ToLower(string(h)), ".")
	if len(name) <= api.MaxUnicodeHostBytes && strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) {
		star, rest := "", name
		if parent, ok := strings.CutPrefix(name, "*."); ok {
			star, rest = "*.", parent
		}
		if ascii, err := idna.Lookup.ToASCII(rest); err == nil { // else Validate says what is wrong
			name = star + ascii
		}
	}
	return cluster.Hostname(name)
}

// AddDomain implements api.DomainService.
func (s *domainService) AddDomain(ctx context.Context, name cluster.AppName, in api.AddDomain) (*api.DomainInfo, error) {
	host := written(in.Host)
	if err := host.ValidateRoute(); err != nil {
		return nil, err
	}
	st, _, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	// One label under the apps' domain is, or may become, another app's own name. APP-PORT is the exception: no
	// app can get that name while the domain exists.
	label, under := strings.CutSuffix(string(host), "."+string(st.Settings().Domain))
	forPort := in.Port > 0 && host == st.Settings().PortHost(name, in.Port)
	if d, err := st.Domain(host); err == nil && d.App == name {
		forPort = true // only its port can change
	}
	if in.Path == "" && (host == st.Settings().Domain || under && !strings.Contains(label, ".") && !forPort) {
		return nil, reserved(st, name, host, label)
	}
	add := command.AddDomain{By: s.By(ctx), Host: host, App: name, Port: in.Port,
		Redirect: cmp.Or(written(in.Redirect), in.Redirect), Path: in.Path, Strip: in.Strip, RedirectURL: in.RedirectURL}
	if _, err := s.Store.Propose(ctx, add); err != nil {
		return nil, err
	}
	st = s.Store.State()
	d := st.LookupDomain(string(host) + in.Path)
	if d == nil {
		return nil, noDomain(st, name, host)
	}
	info := s.info(st, *d)
	return &info, nil
}

// reserved is for the apps' own names, and for the domain that these are under.
func reserved(st *cluster.State, name cluster.AppName, host cluster.Hostname, label string) error {
	e := cluster.Conflict("domain_reserved", "domain %s cannot be added", host).
		Because("names directly under %s are reserved for the apps of the same name", st.Settings().Domain)
	switch {
	case host == st.Settings().Host(name):
		return e.Because("it is already the app's default domain").WithDetails("", "paas domains -a %s", name)
	case host != st.Settings().Domain && cluster.AppName(label).Validate() == nil && st.LookupApp(cluster.AppName(label)) == nil:
		return e.WithFixes(cluster.NewFix("create an app with that name", "paas apps create %s", label),
			cluster.NewFix("or use a subdomain", "paas domains add www.%s -a %s", host, name))
	}
	return e.WithFix("use a subdomain", "paas domains add www.%s.%s -a %s", name, st.Settings().Domain, name)
}

// RemoveDomain implements api.DomainService.
func (s *domainService) RemoveDomain(ctx context.Context, name cluster.AppName, host cluster.Hostname) error {
	st, _, err := s.FindApp(ctx, name)
	if err != nil {
		return err
	}
	host = written(host)
	_, err = st.Domain(host) // a custom domain may predate the base domain
	if err != nil && slices.Contains(st.Settings().Hosts(name)[1:], host) {
		return cluster.Conflict("domain_default", "domain %s cannot be removed", host).Because("it is under an old base domain").
			WithFix("an owner can remove those for all apps", "paas settings unset old-domains")
	}
	if err != nil && host == st.Settings().Host(name) {
		return cluster.Conflict("domain_default", "domain %s cannot be removed", host).Because("it is the app's default domain").
			WithFix("add a custom domain", "paas domains add DOMAIN -a %s", name)
	}
	if d, err := st.Domain(host); err != nil || d.App != name {
		return noDomain(st, name, host)
	}
	_, err = s.Store.Propose(ctx, command.RemoveDomain{By: s.By(ctx), Host: host, App: name})
	return err
}

// noDomain does not say whether another app has the host name.
func noDomain(st *cluster.State, name cluster.AppName, host cluster.Hostname) error {
	e := cluster.NotFound("domain", "app %s has no domain %.60q", name, host)
	var names []string
	for d := range st.Domains() {
		if d.App == name {
			names = append(names, d.HostPath())
		}
	}
	if near := cluster.Nearest(string(host), names); len(near) > 0 {
		return e.WithFix("did you mean", "paas domains remove %s -a %s", near[0], name)
	}
	return e.WithFix("list them", "paas domains -a %s", name)
}
