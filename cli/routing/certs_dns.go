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
)

func dnsAccountVerb() *command.Verb {
	return &command.Verb{Name: "dns", Summary: "one certificate for all names of apps, through your DNS provider",
		About: "The servers write a record into the zone of the apps' domain, which proves to the authority whose it is.\n" +
			"Apps are then served with one wildcard certificate: none has to wait for its own.",
		Examples: []string{"paas certs dns", "paas certs dns set cloudflare"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the DNS account and its certificate", Needs: command.NeedsServer,
				Run: showDNSAccount, Examples: []string{"paas certs dns show"}},
			{Name: "set", Summary: "use an account at a DNS provider from now on", Args: "PROVIDER", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setDNSAccount,
				About: "PROVIDER is " + strings.Join(cluster.DNSProviders(), ", ") +
					". The provider is asked at once: it takes a\nrecord and removes it again. The secret is sealed, and never shown.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "secret", Value: "-",
						Usage: "`SECRET`: the API token, the secret access key (route53) or the TSIG key (rfc2136); - asks for it, or reads stdin"},
					&cli.StringFlag{Name: "key-id", Usage: "`ID` of the access key (route53), or name of the TSIG key (rfc2136)"},
					&cli.StringFlag{Name: "dns-server", Usage: "`IP:PORT` of the DNS server that takes updates (rfc2136)"},
				}, Examples: []string{"paas certs dns set cloudflare", "paas certs dns set route53 --key-id AKIAEXAMPLE",
					"paas certs dns set rfc2136 --dns-server 192.0.2.53:53 --key-id paas"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "forget the account; names of apps get a certificate each",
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
			o.Notef("The cluster has no DNS account: each name of an app gets a certificate of its own.\n")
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
		o.Warnf("the last order failed: %s%s", api.OneLine(a.LastError), nextTry(a.NextTry, time.Now()))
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
		o.Done("%s took a record and removed it again: the certificate for %s is ordered now", a.Provider, a.Host)
		o.Next("paas certs dns")
	})
}

func removeDNSAccount(ctx context.Context, in *command.Invocation) error {
	in.Header()
	if err := in.Client.RemoveDNSAccount(ctx); err != nil {
		return err
	}
	return in.Print(struct{}{}, func(o *display.Output) {
		o.Done("the account is forgotten; its certificate is served until a third of its life is left, then each name gets its own")
	})
}
