package api

import (
	"context"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
)

// DomainService routes host names to apps.
type DomainService interface {
	// Domains lists an app's host names, its default one first.
	Domains(ctx context.Context, app cluster.AppName) ([]DomainInfo, error)
	AddDomain(ctx context.Context, app cluster.AppName, in AddDomain) (*DomainInfo, error)
	RemoveDomain(ctx context.Context, app cluster.AppName, host cluster.Hostname) error
	// RemoveDomainPath removes one path of a host name. RemoveDomain leaves them all.
	RemoveDomainPath(ctx context.Context, app cluster.AppName, host cluster.Hostname, path string) error
}

// AddDomain names the host to route.
type AddDomain struct {
	Host cluster.Hostname `json:"host"`
	// Redirect is another host name of the app, which visitors are sent to.
	Redirect cluster.Hostname `json:"redirect,omitempty" doc:"Another domain of the app to redirect to, keeping the path and query"`
	// Port changes in place if the app has the domain already.
	Port int `json:"port,omitempty" doc:"The port of the web process that gets the requests; by default its own"`
	// If the app has Path already, all other fields change in place.
	Path        string `json:"path,omitempty" doc:"Route only this path and those below it, such as /api"`
	Strip       bool   `json:"strip,omitempty" doc:"Remove the path from requests, and send it in X-Forwarded-Prefix"`
	RedirectURL string `json:"redirect_url,omitempty" doc:"A URL to redirect the path to; the rest of the path and the query are appended"`
}

// DomainInfo is a routed host name.
type DomainInfo struct {
	cluster.Domain
	Default bool   `json:"default,omitempty"` // NAME.DOMAIN: cannot be removed
	TLS     string `json:"tls"`               // "internal", "acme" or "uploaded"
	// Warning explains how a path differs from the rest of its host name, if that may surprise.
	Warning string `json:"warning,omitempty"`
	// DNS says where the name leads; "" for names that public DNS does not hold.
	DNS DNSVerdict `json:"dns,omitempty"`
	// Address is the one that leads elsewhere, or that does not answer the servers.
	Address string `json:"address,omitempty"`
	// Record names the DNS record that the host needs, with the address to enter: "an A record to
	// 198.51.100.7". It is "" unless the name leads elsewhere, or nowhere as far as the servers see.
	Record string `json:"record,omitempty"`
	// Issuer signed the certificate that visitors get, which ends at Expires. Both are empty
	// while a server can neither read it nor ask a router for it.
	Issuer  string    `json:"issuer,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
	// Pending says that visitors get the cluster's own certificate until the public one
	// is there. Missing says what that waits for, and what to do; "" means that it is
	// being ordered.
	Pending bool   `json:"pending,omitempty"`
	Missing string `json:"missing,omitempty"`
	// LastError says why the last order failed, of a first certificate or of a renewal; "" once
	// one succeeded.
	LastError string `json:"last_error,omitempty"`
	// NextTry is the time of the next order: for a host that has a certificate, of its renewal. Zero
	// means as soon as nothing is missing, and never for uploaded ones.
	NextTry time.Time `json:"next_try,omitzero"`
}

// DNSVerdict says where a host name leads.
type DNSVerdict string

// Where host names lead.
const (
	DNSHere      DNSVerdict = "here"
	DNSElsewhere DNSVerdict = "elsewhere"
	DNSNowhere   DNSVerdict = "nowhere" // the name has no address
	// DNSUnclear means that it has an address at which nothing answers the servers: a firewall or
	// an address translation may stand between.
	DNSUnclear DNSVerdict = "unclear"
)

// Leads says for people where public DNS leads visitors of the host; "" if it does not hold the name.
func (d DomainInfo) Leads() format.Value {
	switch d.DNS {
	case DNSHere:
		return format.Reworded("points here", "leads here")
	case DNSElsewhere:
		return format.Reworded("points to "+d.Address, "leads to "+d.Address)
	case DNSNowhere:
		return format.Same("no address")
	case DNSUnclear:
		if d.Address != "" {
			return format.Reworded(d.Address+" is not responding", d.Address+" does not answer")
		}
		return format.Same("unknown")
	}
	return format.Same("")
}

// Astray says for people why visitors of the host do not get here, and which DNS record it needs;
// "" if nothing speaks against it.
func (d DomainInfo) Astray() string {
	if d.Record == "" {
		return ""
	}
	record := d.Record
	if _, parent, ok := strings.Cut(string(d.Host), "."); ok && d.Default {
		record += " for *." + parent // one for all apps
	}
	switch d.DNS {
	case DNSNowhere:
		return "has no DNS record: create " + record
	case DNSElsewhere:
		return "does not point to this cluster but to " + d.Address + ": create " + record
	}
	return "may not point to this cluster, because the DNS lookup failed: it needs " + record
}

type domainInput struct {
	App  cluster.AppName  `path:"app" doc:"The app's name"`
	Host cluster.Hostname `path:"host" doc:"The domain"`
}

var (
	listDomainsRoute = rest.Declare[inApp, []DomainInfo]("GET /v1/apps/{app}/domains", "list-domains",
		"List an app's domains", rest.AgentsRead(rest.OnApp(cluster.RoleViewer)))
	addDomainRoute = rest.Declare[appBody[AddDomain], *DomainInfo]("POST /v1/apps/{app}/domains", "add-domain",
		"Add a domain to an app", rest.OnApp(cluster.RoleDeveloper))
	removeDomainRoute = rest.Declare[domainInput, rest.NoContent]("DELETE /v1/apps/{app}/domains/{host}",
		"remove-domain", "Remove a domain", rest.OnApp(cluster.RoleDeveloper))
)

func addDomainRoutes(t *rest.Table, s DomainService) {
	rest.Handle(t, listDomainsRoute, s.Domains)
	rest.Handle(t, addDomainRoute, s.AddDomain)
	rest.Perform(t, removeDomainRoute, s.RemoveDomain)
	rest.Perform(t, removeDomainPathRoute, s.RemoveDomainPath)
}

func (c *Client) Domains(ctx context.Context, app cluster.AppName) ([]DomainInfo, error) {
	return listDomainsRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) AddDomain(ctx context.Context, app cluster.AppName, in AddDomain) (*DomainInfo, error) {
	return addDomainRoute.Call(ctx, c.rest, appBody[AddDomain]{app, in})
}

func (c *Client) RemoveDomain(ctx context.Context, app cluster.AppName, host cluster.Hostname) error {
	return removeDomainRoute.Send(ctx, c.rest, domainInput{app, host})
}

// MaxUnicodeHostBytes bounds a name that is converted to Punycode, which takes quadratic time. No longer name is valid.
const MaxUnicodeHostBytes = 253 * utf8.UTFMax

// ParseHost normalizes a host name. It accepts a URL copied from a browser, upper case, and internationalized names
// ("müller.example"). It returns "" for "", which stands for an absent flag.
func ParseHost(text string) (cluster.Hostname, error) {
	name := strings.TrimSpace(text)
	if strings.Contains(name, "/") {
		if !strings.Contains(name, "://") {
			name = "https://" + name
		}
		u, err := url.Parse(name)
		if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
			return "", cluster.Invalid("host", "invalid domain %q", format.OneLine(text)).
				WithHint("use a name such as shop.example.com")
		}
		if u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "" || u.User != nil ||
			u.Port() != "" && u.Port() != "443" && u.Port() != "80" {
			return "", cluster.Invalid("host", "%s is a URL, not a domain", format.OneLine(u.Redacted())).
				Because("only a host name is allowed here, for ports 80 and 443").
				WithHint("to use the whole domain: " + format.OneLine(u.Hostname()))
		}
		name = u.Hostname()
	}
	rest, wildcard := strings.CutPrefix(strings.ToLower(strings.TrimSuffix(name, ".")), "*.")
	if len(rest) <= MaxUnicodeHostBytes && strings.ContainsFunc(rest, func(r rune) bool { return r >= utf8.RuneSelf }) {
		encoded, err := idna.Lookup.ToASCII(rest)
		if err != nil {
			return "", cluster.Invalid("host", "invalid domain %q", format.OneLine(text)).Because("%v", err)
		}
		rest = encoded
	}
	if rest == "" && text != "" {
		return "", cluster.Invalid("host", "invalid domain %q", format.OneLine(text)).
			WithHint("use a name such as shop.example.com")
	}
	if wildcard {
		rest = "*." + rest
	}
	return cluster.Hostname(rest), nil
}
