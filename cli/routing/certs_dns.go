package routing

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func dnsAccountVerb() *command.Verb {
	return &command.Verb{Name: "dns", Summary: "get a wildcard certificate through your DNS provider",
		About: "The servers prove control of the apps' base domain to the CA by creating a DNS record (ACME DNS-01).\n" +
			"All apps then share one wildcard certificate, so new apps do not have to wait for their own.",
		Examples: []string{"paas certs dns", "paas certs dns set cloudflare"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the DNS account and its certificate", Needs: command.NeedsServer,
				Run: showDNSAccount, Examples: []string{"paas certs dns show"}},
			{Name: "set", Summary: "set the DNS provider account", Args: "PROVIDER", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setDNSAccount,
				About: "PROVIDER is one of " + strings.Join(cluster.DNSProviders(), ", ") +
					".\n" +
					"The credentials are tested immediately by creating, looking up and deleting a record. The secret is\n" +
					"stored encrypted and never shown. If _acme-challenge.DOMAIN is delegated by CNAME or NS records,\n" +
					"the account needs access only to the zone that they point to.\n" +
					"A Route 53 key needs ListHostedZonesByName, ListResourceRecordSets, ChangeResourceRecordSets and\n" +
					"GetChange.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "secret", Value: "-",
						Usage: "`SECRET`: API token, secret access key (route53) or TSIG key (rfc2136); - prompts " +
							"for it or reads stdin"},
					&cli.StringFlag{Name: "key-id", Usage: "`ID`: access key ID (route53) or TSIG key name (rfc2136)"},
					&cli.StringFlag{Name: "dns-server", Usage: "`IP:PORT`: DNS server that accepts updates (rfc2136)"},
				}, Examples: []string{"paas certs dns set cloudflare", "paas certs dns set route53 --key-id AKIAEXAMPLE",
					"paas certs dns set rfc2136 --dns-server 192.0.2.53:53 --key-id paas"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove the DNS account and use per-domain certificates",
				Needs: command.NeedsServer, Changes: true, Run: removeDNSAccount,
				Examples: []string{"paas certs dns remove"}},
		}}
}

func showDNSAccount(ctx context.Context, in *command.Invocation) error {
	a, err := in.Client.DNSAccount(ctx)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		if a.Provider == "" {
			o.Notef("No DNS account is configured, so each domain gets its own certificate.\n")
			o.Next("paas certs dns set cloudflare")
			return
		}
		printDNSAccount(o, a)
	})
}

func printDNSAccount(o *display.Output, a *api.DNSAccountInfo) {
	state := "is being ordered"
	if a.Certificate != "" {
		state = string(a.Certificate) + ", good until " + day(a.Expires)
	}
	o.Table([]string{"DNS ACCOUNT", ""},
		[][]string{{"provider", a.Provider}, {"key", cmp.Or(a.KeyID, "-")}, {"for", cmp.Or(string(a.Host), "-")},
			{"certificate", state}, {"next order", day(a.NextTry)}})
	if a.LastError != "" {
		o.Warnf("the last order failed: %s%s", format.OneLine(a.LastError), nextTry(a.NextTry, time.Now()))
	}
}

func setDNSAccount(ctx context.Context, in *command.Invocation) error {
	body := api.SetDNSAccount{Provider: in.Arg(0), KeyID: in.String("key-id"), Server: in.String("dns-server")}
	if err := (&cluster.DNSAccount{Provider: body.Provider, KeyID: body.KeyID, Server: body.Server}).Validate(); err != nil {
		return err
	}
	var err error
	body.Secret, err = in.SecretFlag()
	if err != nil {
		return err
	}
	in.Header()
	a, err := in.Client.SetDNSAccount(ctx, body)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		o.Done("%s accepted a test record; ordering the certificate for %s", a.Provider, a.Host)
		if a.Warning != "" {
			o.Warnf("%s", format.OneLine(a.Warning))
		}
		o.Next("paas certs dns")
	})
}

func removeDNSAccount(ctx context.Context, in *command.Invocation) error {
	in.Header()
	if err := in.Client.RemoveDNSAccount(ctx); err != nil {
		return err
	}
	return in.Print(struct{}{}, func(o *display.Output) {
		o.Done(
			"DNS account removed; the wildcard certificate is served until 1/3 of its lifetime remains, then each domain gets its own")
	})
}
