package cluster

import (
	"iter"
	"net/url"
	"slices"
	"strings"

	"paas/cluster/radix"
	"paas/cluster/urlpath"
)

const (
	// MaxPathsPerHost limits the paths of one host name, across all apps.
	MaxPathsPerHost = 100

	maxRedirectURL = 1000
)

// ValidatePath checks Path and the fields that depend on it.
func (d Domain) ValidatePath() error {
	bad := Invalid("domain_path", "domain %s is not valid", Quote(d.HostPath()))
	if d.Path == "" {
		if d.Strip || d.RedirectURL != "" {
			return bad.Because("only a path can be stripped, or redirected to a URL").WithHint("add one, as in shop.example.com/api")
		}
		return nil
	}
	switch err := urlpath.ValidatePrefix(d.Path); {
	case err != nil:
		return bad.Because("%v", err).WithHint("use a form such as shop.example.com/api")
	case urlpath.HasPrefix(d.Path, "/.well-known/acme-challenge"):
		return bad.Because("paas needs this path to get certificates").WithHint("choose another path")
	case d.RedirectTarget() != "" && (d.Strip || d.Port != 0):
		return bad.Because("a redirect cannot have a port or strip its path").WithHint("omit one of them")
	case d.RedirectURL != "":
		return d.validateRedirectURL()
	}
	return nil
}

func (d Domain) validateRedirectURL() error {
	bad := Invalid("redirect", "%s cannot redirect to %s", d.HostPath(), Quote(d.RedirectURL)).
		WithHint("use a URL such as https://example.org/new")
	switch u, err := url.Parse(d.RedirectURL); {
	case d.Redirect != "":
		return bad.Because("it also redirects to a domain").WithHint("omit one of them")
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || !validHost(u.Hostname()) || u.User != nil:
		return bad.Because("the destination must be an HTTP or HTTPS URL without a user name")
	case len(d.RedirectURL) > maxRedirectURL || strings.ContainsFunc(d.RedirectURL, func(c rune) bool { return c <= ' ' || c > '~' }):
		return bad.Because("the destination must have at most %d ASCII characters, and no spaces", maxRedirectURL)
	case strings.ContainsAny(d.RedirectURL, "?#"):
		return bad.Because("the destination cannot have a query or fragment, because the rest of the request is appended to it")
	case strings.EqualFold(u.Hostname(), string(d.Host)) && urlpath.HasPrefix(u.Path, d.Path):
		return bad.Because("it would redirect to itself")
	}
	return nil
}

// LookupDomain returns the domain with the given Domain.HostPath, or nil.
func (s *State) LookupDomain(hostPath string) *Domain {
	d, _ := radix.Get(s.domains, hostPath)
	return d
}

// PathsOn yields the domains of a host name that have a path, sorted by it.
func (s *State) PathsOn(host Hostname) iter.Seq[*Domain] {
	return radix.Prefix(s.domains, string(host)+"/")
}

// AnyDomainOn returns the domain of a whole host name, or else its first path, or else nil.
func (s *State) AnyDomainOn(host Hostname) *Domain {
	if d := s.LookupDomain(string(host)); d != nil {
		return d
	}
	for d := range s.PathsOn(host) {
		return d
	}
	return nil
}

// RootApp returns the app that gets the requests for host that match no path, or nil.
func (s *State) RootApp(host Hostname) *App {
	if d := s.LookupDomain(string(host)); d != nil {
		return s.LookupApp(d.App)
	}
	return s.LookupApp(s.settings.AppOf(host))
}

// DefaultDomainOwner returns the app whose current default domain is host, or nil. It also returns nil for a custom
// domain that predates the base domain.
func (s *State) DefaultDomainOwner(host Hostname) *App {
	name := s.settings.AppOf(host)
	if host != s.settings.Host(name) || s.LookupDomain(string(host)) != nil {
		return nil
	}
	return s.LookupApp(name)
}

// PathsOnDefaultDomain returns the paths that follow an app's default domain. They may belong to other apps.
func (s *State) PathsOnDefaultDomain(app AppName) []*Domain {
	host := s.settings.Host(app)
	if s.LookupDomain(string(host)) != nil {
		return nil
	}
	return slices.Collect(s.PathsOn(host))
}

// MovePaths moves the paths on an app's default domain to its next one. A path stays with the project that added it.
func (d *Draft) MovePaths(app AppName, to Hostname) {
	for _, old := range d.State().PathsOnDefaultDomain(app) {
		moved := *old
		moved.Host = to
		d.RemoveDomain(old.HostPath())
		d.PutDomain(moved)
		found := d.State().LookupApp(old.App)
		if found == nil || found.Project == nil {
			continue
		}
		if i := slices.Index(found.Project.Owned.Domains, old.HostPath()); i >= 0 {
			owner, member := *found, *found.Project
			member.Owned.Domains = slices.Clone(member.Owned.Domains)
			member.Owned.Domains[i] = moved.HostPath()
			slices.Sort(member.Owned.Domains)
			owner.Project = &member
			d.PutApp(owner)
		}
	}
}

// DerivedPaths returns the paths that a serves without a record of their own. A path on a default domain also exists
// under the old base domains, and on the domains of that app's review apps.
func (s *State) DerivedPaths(a *App) (all []Domain) {
	if a == nil || a.Destroying {
		return nil
	}
	permanent := a.Name
	if a.IsReview() {
		permanent = a.Child.Parent
	}
	for d := range s.DomainsOf(permanent) {
		if d.Path == "" {
			continue
		}
		for _, host := range s.derivedHosts(d, a.Name) {
			derived := *d
			derived.Host, derived.App = host, a.Name
			if s.AnyDomainOn(host) == nil {
				all = append(all, derived)
			}
		}
	}
	return all
}

// derivedHosts returns the further host names on which app serves the path d.
func (s *State) derivedHosts(d *Domain, app AppName) (hosts []Hostname) {
	owner := s.DefaultDomainOwner(d.Host)
	if owner == nil {
		return nil
	}
	if d.App == app {
		hosts = s.settings.Hosts(owner.Name)[1:]
	}
	if owner.Reviews == nil {
		return hosts
	}
	for _, review := range s.Children(owner.Name) {
		if !review.Destroying && !s.PrivateChild(review) && s.counterpart(owner, review, d.App) == app {
			hosts = append(hosts, s.settings.Hosts(review.Name)...)
		}
	}
	return hosts
}

// counterpart returns the app that takes the place of name for a review app of parent, or "". As with links, that is
// the review app of the same pull request, or the app itself if the review app has inherited a link to it.
func (s *State) counterpart(parent, review *App, name AppName) AppName {
	if name == parent.Name {
		return review.Name
	}
	other := s.LookupApp(name)
	if other == nil || !review.Child.Trusted {
		return ""
	}
	if other.Source != nil && parent.Source != nil && other.Source.URL == parent.Source.URL {
		if sibling := s.ReviewApp(name, review.Child.Review); sibling != nil && sibling.Child.Trusted {
			return sibling.Name
		}
	}
	if _, linked := review.LinkTo(name); linked {
		return name
	}
	return ""
}
