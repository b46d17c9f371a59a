package routing

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// DomainsVerb returns the command "paas domains".
func DomainsVerb() *command.Verb {
	return &command.Verb{Name: "domains", Group: command.GroupChange, Summary: "manage an app's custom domains",
		Examples: []string{"paas domains", "paas domains add shop.example.com", "paas domains add '*.shop.example.com'"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list an app's domains and their certificates", Needs: command.NeedsApp,
				Examples: []string{"paas domains list"}, Run: listDomains},
			{Name: "add", Summary: "add a domain, or one of its paths, to an app", Args: "DOMAIN", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: addDomain, Flags: domainFlags(),
				About: "With --port, requests go to that port of the web replicas, over HTTP/1.1. The health check does not\n" +
					"cover it. For such a port, you can also use the name APP-PORT under the apps' domain.\n" +
					"Add a domain again to change its port or its\n" +
					"redirect; without --redirect it serves the app again. Cached responses stay until they expire or are purged.\n\n" +
					"With a path, as in shop.example.com/api, the app gets only the requests for that path and those below it.\n" +
					"The longest path wins. You need the developer role in all apps on the domain, because they share cookies.",
				Examples: []string{"paas domains add shop.example.com",
					"paas domains add www.shop.example --redirect shop.example", "paas domains add admin.shop.example --port 9000",
					"paas domains add shop.example.com/docs --strip",
					"paas domains add shop.example.com/old --redirect https://example.org/new"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a domain or path from an app", Args: "DOMAIN", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: removeDomain,
				Examples: []string{"paas domains remove shop.example.com"}},
		}}
}

func listDomains(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Domains(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, d := range list {
			kind := "own"
			if d.Default {
				kind = "default"
			}
			if to := d.RedirectTarget(); to != "" {
				kind = "→ " + to
			}
			rows = append(rows, []string{d.HostPath(), kind, o.Value(certificateText(d)),
				cmp.Or(o.Value(d.Leads()), "-"), day(d.Expires),
				day(d.NextTry)})
		}
		o.Table([]string{"DOMAIN", "KIND", "CERTIFICATE", "DNS", "EXPIRES", "RENEWS"}, rows)
		unseen := false
		for _, d := range list {
			if d.Port != 0 || d.Strip {
				o.Notef("%s %s\n", d.HostPath(), routeText(&d))
			}
			if d.Warning != "" {
				o.Warnf("%s", d.Warning)
			}
			if astray := d.Astray(); astray != "" && !strings.Contains(d.Missing, d.Record) {
				o.Warnf("%s %s", d.Host, astray)
			}
			if d.Missing != "" {
				o.Warnf("%s", WaitsFor(d, time.Now()))
				unseen = unseen || d.NextTry.IsZero()
			} else if d.LastError != "" {
				o.Warnf("%s", lastError(d, time.Now()))
			}
		}
		if unseen {
			o.Notef("  If the record is correct, this network may use split DNS: start the servers with --acme-resolver IP\n")
		}
	})
}

// certificateText describes the host's certificate and its issuer.
func certificateText(d api.DomainInfo) format.Value {
	signer := ""
	if d.Issuer != "" {
		signer = " by " + d.Issuer
	}
	switch {
	case d.TLS == "internal":
		return format.Reworded("internal CA", "the cluster's own authority")
	case d.TLS == "uploaded":
		return format.Same("uploaded (paas certs)" + signer)
	case d.Pending:
		return format.Reworded("internal CA, public certificate pending",
			"the cluster's own authority until the public one is there")
	}
	return format.Same("public (ACME)" + signer)
}

// day is a date for tables.
func day(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return format.LocalDate(t)
}

// WaitsFor describes why a public certificate is pending, and until when.
func WaitsFor(d api.DomainInfo, now time.Time) string {
	text := d.Missing
	if !strings.Contains(text, string(d.Host)) {
		text = string(d.Host) + ": " + text
	}
	if d.NextTry.IsZero() {
		return text + "; DNS is checked every minute"
	}
	return text + nextTry(d.NextTry, now)
}

// lastError returns the last order's error, if nothing else delays the next order.
func lastError(d api.DomainInfo, now time.Time) string {
	text := string(d.Host) + ": the last order failed: " + d.LastError
	if !d.NextTry.After(now) {
		return text + "; retrying now"
	}
	return text + nextTry(d.NextTry, now)
}

func nextTry(at, now time.Time) string {
	if at.Sub(now) > 20*time.Hour {
		return "; retrying at " + at.Local().Format("2006-01-02 15:04")
	}
	return "; retrying at " + at.Local().Format("15:04")
}

func addDomain(ctx context.Context, in *command.Invocation) error {
	domain, err := api.ParseDomain(in.Arg(0))
	if err != nil {
		return err
	}
	domain.Port, domain.Strip = in.Int("port"), in.Bool("strip")
	if err := domain.SetRedirect(in.String("redirect")); err != nil {
		return err
	}
	if err := cluster.ValidatePort(in.Int("port")); err != nil && in.IsSet("port") {
		return err
	}
	d, err := in.Client.AddDomain(ctx, in.App, domain)
	if err != nil {
		return err
	}
	if list, err := in.Client.Domains(ctx, in.App); err == nil { // else it is not known where the name leads
		if i := slices.IndexFunc(list, func(x api.DomainInfo) bool { return x.HostPath() == d.HostPath() }); i >= 0 {
			d = &list[i]
		}
	}
	s, err := in.Client.Status(ctx)
	if err != nil {
		s = &api.ClusterStatus{} // what was added stays: the port is all that is not known
	}
	return in.Print(d, func(o *display.Output) {
		o.Done("%s %s  %s", d.HostPath(), routeText(d), s.Ports().URL(d.Host)+d.Path)
		if d.Warning != "" {
			o.Warnf("%s", d.Warning)
		}
		for _, line := range afterAdd(d, in.Target.Server) {
			o.Notef("  %s\n", line)
		}
		if app, err := in.Client.App(ctx, in.App); err == nil && app.Project != nil && d.Redirect == "" && d.Path == "" {
			o.Notef("  Project      the next paas apply of %s updates SERVICE_URL and SERVICE_FQDN variables to the main domain:\n"+
				"               the first in x-paas.domains, or else the first that was added\n", app.Project.Name)
		}
	})
}

// afterAdd covers the remaining steps for a new domain: a DNS record, unless the name always resolves, and a
// certificate.
func afterAdd(d *api.DomainInfo, server string) []string {
	var lines []string
	if astray := d.Astray(); astray != "" {
		lines = append(lines, "DNS          it "+astray)
	} else if d.DNS == api.DNSHere {
		lines = append(lines, "DNS          it points to this cluster")
	} else if d.DNS != "" {
		lines = append(lines, "DNS          "+d.Leads().Display)
	} else if !d.Host.Private() {
		to := "the address of this cluster's router"
		if u, err := url.Parse(server); err == nil {
			if ip := net.ParseIP(u.Hostname()); ip != nil && !ip.IsLoopback() && !ip.IsUnspecified() {
				to = ip.String()
			}
		}
		kind := "A or AAAA"
		if ip := net.ParseIP(to); ip != nil && ip.To4() != nil {
			kind = "A"
		} else if ip != nil {
			kind = "AAAA"
		}
		lines = append(lines, fmt.Sprintf("DNS          create this record: %s %s %s", d.Host, kind, to))
	}
	if d.TLS == "uploaded" {
		return append(lines, "Certificate  covered by an uploaded certificate; see: paas certs")
	}
	if d.TLS == "internal" {
		return append(lines, "Certificate  issued by the internal CA; run paas trust to avoid browser warnings"+acmeNote(d))
	}
	return append(lines, "Certificate  a public one is issued once DNS points to this cluster; until then the "+
		"internal CA is used")
}

// acmeNote is for names that could have a public certificate.
func acmeNote(d *api.DomainInfo) string {
	if d.Host.Private() {
		return ""
	}
	return "\n               (for public certificates: paas settings set acme-email=EMAIL)"
}

func removeDomain(ctx context.Context, in *command.Invocation) error {
	domain, err := api.ParseDomain(in.Arg(0))
	if err != nil {
		return err
	}
	if err := api.RemoveDomainOrPath(ctx, in.Client, in.App, domain.Host, domain.Path); err != nil {
		return err
	}
	return in.Print(domain, func(o *display.Output) { o.Done("domain %s removed", domain.Domain().HostPath()) })
}

func domainFlags() []cli.Flag {
	return []cli.Flag{&cli.StringFlag{Name: "redirect",
		Usage: "`DOMAIN`: redirect (308) to this domain of the app, keeping the path and query; a path can also redirect to a URL"},
		&cli.BoolFlag{Name: "strip", Usage: "remove the domain's path from requests, and send it in X-Forwarded-Prefix"},
		&cli.IntFlag{Name: "port", Usage: "`PORT`: send requests to this port of the web process instead of its own"}}
}

// routeText describes where requests for a domain go.
func routeText(d *api.DomainInfo) string {
	if to := d.RedirectTarget(); to != "" {
		return "redirects to " + to
	}
	text := "is routed to " + string(d.App)
	if d.Port != 0 {
		text = fmt.Sprintf("is routed to port %d of %s", d.Port, d.App)
	}
	if d.Strip {
		text += ", with the path stripped"
	}
	return text
}
