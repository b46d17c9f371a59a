package auth

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func providerVerb() *command.Verb {
	return &command.Verb{Name: "provider", Summary: "let people sign in through an identity provider",
		About: "Keycloak, Authentik, Dex, Google, Entra and others that speak OpenID Connect.",
		Examples: []string{"paas users provider",
			"paas users provider set https://id.example.com/realms/main --client-id paas --client-secret - --default viewer"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the provider, and the addresses to allow there", Needs: command.NeedsServer,
				Run: showProvider, Examples: []string{"paas users provider show"}},
			{Name: "set", Summary: "use a provider from now on, instead of the last one", Args: "URL", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setProvider,
				About: "URL is the issuer, or the address of its OpenID configuration. Groups decide again at each login what\n" +
					"people may do; where no group has a role, roles given by hand stay. Without --client-secret the last\none stays if URL and --client-id are the same.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "client-id", Usage: "`ID` of this cluster at the provider"},
					&cli.StringFlag{Name: "client-secret", Usage: "`SECRET` that goes with it; - asks for it, or reads stdin"},
					&cli.StringSliceFlag{Name: "group",
						Usage: "`GROUP=ROLE` for a group's members, GROUP=ROLE@APP in one app; may be repeated"},
					&cli.StringFlag{Name: "default", Usage: "least `ROLE` of all who sign in; without it others are not let in"},
					&cli.StringSliceFlag{Name: "domain",
						Usage: "the default is only for email addresses of this `DOMAIN`; may be repeated"},
					&cli.StringFlag{Name: "name", Usage: "`NAME` on the login page, instead of the host's"},
					&cli.StringFlag{Name: "groups-claim", Usage: "`CLAIM` that names a person's groups, instead of groups"},
					&cli.BoolFlag{Name: "trust-email", Usage: "its email addresses are verified, although it does not say so"},
					&cli.DurationFlag{Name: "session", Usage: "a browser stays logged in for this `TIME`, instead of 24h"},
					&cli.StringFlag{Name: "ca", Usage: "trust only the certificate authorities in this `FILE`"},
				}, Examples: []string{"paas users provider set https://id.example.com/realms/main --client-id paas --client-secret - --group ops=operator --group blog-team=developer@blog",
					"paas users provider set https://accounts.google.com --client-id ID --client-secret - --default viewer --domain example.com"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove the provider: people no longer sign in through it",
				Needs: command.NeedsServer, Changes: true, Run: removeProvider, Examples: []string{"paas users provider remove"}},
		}}
}

func showProvider(ctx context.Context, in *command.Invocation) error {
	p, err := in.Client.Provider(ctx)
	if err != nil {
		return err
	}
	return in.Print(p, func(o *display.Output) {
		if p.Issuer != "" {
			printProvider(o, p)
			return
		}
		o.Notef("The cluster has no identity provider. Make a client for paas at one, and allow there\nthe redirect addresses that you use:\n")
		for _, address := range p.Redirects {
			o.Printf("%s\n", api.OneLine(address))
		}
		o.Next("paas users provider set URL --client-id ID --client-secret - --default viewer")
	})
}

// printProvider prints p and the values to enter at the provider.
func printProvider(o *display.Output, p *api.ProviderInfo) {
	rows := [][]string{{"name", api.OneLine(p.Name)}, {"address", api.OneLine(p.Issuer)},
		{"client ID", api.OneLine(p.ClientID)}}
	for _, g := range p.Groups {
		rows = append(rows, []string{"group " + api.OneLine(g.Group), strings.TrimPrefix(g.String(), g.Group+"=")})
	}
	others := "not let in, unless invited"
	if p.Default > cluster.RoleNone {
		others = p.Default.String()
	}
	if len(p.Domains) > 0 {
		others += " with an email address of " + strings.Join(p.Domains, ", ")
	}
	rows = append(rows, []string{"others", others}, []string{"logged in for", format.Duration(p.Session)})
	for _, address := range p.Redirects {
		rows = append(rows, []string{"redirect address", api.OneLine(address)})
	}
	o.Table([]string{"PROVIDER", ""}, rows)
}

func setProvider(ctx context.Context, in *command.Invocation) error {
	body := api.SetProvider{Issuer: in.Arg(0), Name: in.String("name"), ClientID: in.String("client-id"),
		GroupsClaim: in.String("groups-claim"),
		Domains:     in.StringSlice("domain"), TrustEmail: in.Bool("trust-email"), Session: in.Duration("session")}
	if err := cluster.ValidateIssuer(body.Issuer); err != nil {
		return err
	}
	if text := in.String("default"); text != "" {
		if err := body.Default.UnmarshalText([]byte(text)); err != nil {
			return err
		}
	}
	var err error
	if body.Groups, err = command.FlagValues(in, "group", cluster.ParseGroupRole); err != nil {
		return err
	}
	if file := in.String("ca"); file != "" {
		text, err := command.ReadCertificateFile(file)
		if err != nil {
			return err
		}
		body.CA = string(text)
	}
	if body.ClientSecret, err = clientSecret(in); err != nil {
		return err
	}
	in.Header()
	p, err := in.Client.SetProvider(ctx, body)
	if err != nil {
		return err
	}
	return in.Print(p, func(o *display.Output) {
		o.Done("people can sign in through %s; allow there the redirect addresses that they use", api.OneLine(p.Name))
		printProvider(o, p)
	})
}

// clientSecret reads the value of --client-secret; "" without it.
func clientSecret(in *command.Invocation) (secret cluster.Redacted, err error) {
	switch text := in.String("client-secret"); {
	case text != "-":
		secret = cluster.Redacted(text)
	case in.MayAsk():
		secret, err = in.ReadHidden("Client secret")
	default:
		secret, err = command.FirstLine(in.Stdin)
	}
	if err != nil {
		return "", err
	}
	if secret = cluster.Redacted(strings.TrimSpace(secret.Reveal())); secret == "" && in.String("client-secret") == "-" {
		return "", cluster.Invalid("client_secret", "the client secret is empty").
			WithHint("leave --client-secret out if the provider wants none")
	}
	return secret, cluster.ValidateClientSecret(secret)
}

func removeProvider(ctx context.Context, in *command.Invocation) error {
	in.Header()
	if err := in.Client.RemoveProvider(ctx); err != nil {
		return err
	}
	return in.Print(struct{}{}, func(o *display.Output) {
		o.Done("people no longer sign in through the identity provider; invite those who have no password: paas users invite NAME")
	})
}
