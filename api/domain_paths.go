package api

import (
	"cmp"
	"context"
	"strings"

	"paas/api/rest"
	"paas/cluster"
)

type domainPathInput struct {
	App  cluster.AppName  `path:"app" doc:"The app's name"`
	Host cluster.Hostname `path:"host" doc:"The domain"`
	Path string           `query:"path" required:"true" doc:"The path, such as /api"`
}

// This is a route of its own so that a server that does not know paths cannot remove the whole domain instead.
var removeDomainPathRoute = rest.Declare[domainPathInput, rest.NoContent]("DELETE /v1/apps/{app}/domains/{host}/paths",
	"remove-domain-path", "Remove a path of a domain", rest.OnApp(cluster.RoleDeveloper))

func (c *Client) RemoveDomainPath(ctx context.Context, app cluster.AppName, host cluster.Hostname, path string) error {
	return removeDomainPathRoute.Send(ctx, c.rest, domainPathInput{app, host, path})
}

// RemoveDomainOrPath removes a path of host, or the domain itself if path is "".
func RemoveDomainOrPath(ctx context.Context, s DomainService, app cluster.AppName, host cluster.Hostname, path string) error {
	if path == "" {
		return s.RemoveDomain(ctx, app, host)
	}
	return s.RemoveDomainPath(ctx, app, host, path)
}

// ParseDomain reads a host name as ParseHost does, with an optional path, as in "shop.example.com/api".
func ParseDomain(text string) (d AddDomain, err error) {
	start := 0
	if i := strings.Index(text, "://"); i >= 0 {
		start = i + len("://")
	}
	if i := strings.IndexByte(text[start:], '/'); i >= 0 {
		text, d.Path = text[:start+i+1], strings.TrimSuffix(strings.TrimSpace(text[start+i:]), "/")
	}
	if d.Host, err = ParseHost(text); err != nil {
		return d, err
	}
	return d, d.Domain().ValidatePath()
}

// SetRedirect reads the destination of a redirect: a host name, or a URL if d has a path. "" means no redirect.
func (d *AddDomain) SetRedirect(text string) error {
	if d.Path != "" && strings.Contains(text, "/") {
		d.RedirectURL = text
		return nil
	}
	host, err := ParseHost(text)
	d.Redirect = cmp.Or(host, cluster.Hostname(text))
	return err
}

// Domain returns the record that d asks for, without its app and origin.
func (d AddDomain) Domain() cluster.Domain {
	return cluster.Domain{Host: d.Host, Redirect: d.Redirect, Port: d.Port, Path: d.Path, Strip: d.Strip, RedirectURL: d.RedirectURL}
}

// DomainRequest returns the request that adds d.
func DomainRequest(d *cluster.Domain) AddDomain {
	return AddDomain{Host: d.Host, Redirect: d.Redirect, Port: d.Port, Path: d.Path, Strip: d.Strip, RedirectURL: d.RedirectURL}
}

// ServicePath is a path that a service of a project serves.
type ServicePath struct {
	AddDomain
	// Service has the default domain that stands for an empty Host.
	Service string `json:"service,omitempty"`
}
