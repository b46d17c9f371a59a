package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// LoginVerb returns the command "paas login".
func LoginVerb() *command.Verb {
	return &command.Verb{Name: "login", Group: command.GroupSelf, Summary: "log in to a cluster", Args: "URL",
		Takes: command.One, Run: login,
		About: "Without --token, prints a URL where you approve the login in a signed-in browser. A one-time token,\n" +
			"such as the one on the server's console, is exchanged for a long-lived one. The server is verified\n" +
			"by a publicly trusted certificate or by its CA fingerprint, never by its address alone. With another\n" +
			"address of the current context's cluster, such as a floating address, it reuses that login.\n\n" +
			"With --ci, a CI job exchanges its OIDC token for a token that lasts 1 hour; see paas token allow.\n" +
			"GitHub Actions needs the permission id-token: write, Forgejo needs enable-openid-connect: true, and\n" +
			"GitLab needs PAAS_ID_TOKEN in id_tokens. If the rule is for one app, the git remote paas is added.\n\n" +
			"A URL without a port means port 443, where routers have public certificates. It means 7443 with --ca or\n" +
			"--ca-fingerprint, and also, except with --ci, if port 443 does not respond.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "token", Usage: "`TOKEN`: token from the server's console or paas token create; - reads stdin"},
			&cli.StringFlag{Name: "ca-fingerprint", Usage: "`SHA256`: fingerprint of the cluster's CA, as sha256:…"},
			&cli.StringFlag{Name: "ca", Usage: "`FILE`: the cluster's CA certificate (PEM), instead of a fingerprint"},
			&cli.StringFlag{Name: "name", Usage: "`NAME`: context name; defaults to the server's host name"},
			&cli.BoolFlag{Name: "ci", Usage: "log in with the OIDC token of a CI job"},
			&cli.StringFlag{Name: "audience", Usage: "`URL`: with --ci, the cluster's https://DOMAIN, if URL has another host"},
			&cli.StringFlag{Name: "rule", Usage: "`NAME`: with --ci, the rule to use if several match"},
		},
		Examples: []string{"paas login https://192.0.2.10:7443 --ca-fingerprint sha256:… --token paas_…",
			"paas login https://apps.example.com", "paas login --ci https://apps.example.com"}}
}

// loginTarget returns the context to create, without its token and CA.
func loginTarget(in *command.Invocation, at *url.URL) (*command.Target, error) {
	if _, err := command.OpenSettings(in.Env); err != nil {
		return nil, err
	}
	t := &command.Target{Name: cmp.Or(in.String("name"), strings.ReplaceAll(at.Hostname(), ":", "-")), Server: at.String()}
	return t, command.ValidateContextName(t.Name)
}

func login(ctx context.Context, in *command.Invocation) error {
	if in.Bool("ci") {
		return loginFromCI(ctx, in)
	}
	if in.IsSet("audience") || in.IsSet("rule") {
		return cluster.Invalid("arguments", "--audience and --rule require --ci").WithHint("see: paas help login")
	}
	at, err := ServerURL(in.Arg(0))
	if err != nil {
		return err
	}
	t, err := loginTarget(in, at)
	if err != nil {
		return err
	}
	if in.String("token") != "" || in.Bool("no-input") {
		if t.Token, err = readToken(in.String("token"), in.Stdin); err != nil {
			return err
		}
	}
	if _, err := parseFingerprint(in.String("ca-fingerprint")); err != nil {
		return err
	}
	at = preferRouter(ctx, in, at)
	t.Server = at.String()
	if !reuseLogin(ctx, in, t, at) {
		if t.CA, err = loginAuthority(ctx, in, at); err != nil {
			return err
		}
	}
	if t.Token == "" {
		if t.Token, err = loginInBrowser(ctx, in, t); err != nil {
			return err
		}
	}
	who, err := SaveLogin(ctx, in, t)
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		return display.AsError(err).
			WithHint("an invitation or the server's initial token works only once, and an invitation ends with its creator's role\n" +
				"ask an owner for a new invitation, or for a token: paas token create")
	}
	if err != nil {
		return err
	}
	return in.Print(who, func(o *display.Output) {
		o.Done("logged in as %s (%s) on context %s", who.Name, roleText(who.EffectiveRights()), t.Name)
		if who.May(cluster.RoleDeveloper, "") {
			o.Next("paas apps create")
		} else {
			o.Next("paas apps")
		}
	})
}

// preferRouter returns the address on port 443 instead of direct, if the user gave neither a port nor a CA and that port
// responds. Only there can the cluster have a public certificate.
func preferRouter(ctx context.Context, in *command.Invocation, direct *url.URL) *url.URL {
	router, err := serverURL(in.Arg(0), "443")
	if err != nil || router.Host == direct.Host || in.String("ca") != "" || in.String("ca-fingerprint") != "" {
		return direct
	}
	if _, err := chainOf(ctx, router); err != nil {
		return direct
	}
	return router
}

// SaveLogin exchanges t's token if it is a one-time token, and saves t as the current context.
func SaveLogin(ctx context.Context, in *command.Invocation, t *command.Target) (*rest.Actor, error) {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return nil, err
	}
	who, err := exchangeToken(ctx, t, TokenName(in.Env), in.Version)
	if err != nil {
		return nil, err
	}
	return who, files.Put(t, command.MakeCurrent)
}

// ServerURL parses a server's address. A host name such as "paas.example.com" is enough.
func ServerURL(arg string) (*url.URL, error) { return serverURL(arg, "7443") }

func serverURL(arg, defaultPort string) (*url.URL, error) {
	if !strings.Contains(arg, "://") {
		arg = "https://" + arg
	}
	u, err := url.Parse(arg)
	if err == nil { // Parse accepts bytes in the zone of an IPv6 address that it refuses once they are escaped
		_, err = url.Parse(u.String())
	}
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, cluster.Invalid("url", "invalid server URL %q", arg).
			WithHint("use a URL such as https://192.0.2.10:7443")
	}
	if u.Port() == "" && u.Scheme == "https" {
		u.Host = net.JoinHostPort(u.Hostname(), defaultPort)
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}

// loginAuthority is the certificate that the server must be signed by: a file's, or
// the one in the server's chain that has the fingerprint.
func loginAuthority(ctx context.Context, in *command.Invocation, at *url.URL) (string, error) {
	if file := in.String("ca"); file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return "", cluster.Invalid("ca", "cannot read %s", file).Because("%v", err)
		}
		return command.DecodeText(data), signedBy(ctx, at, file, []byte(command.DecodeText(data)))
	}
	if at.Scheme == "http" {
		return "", nil // loopback only: the client sees to it
	}
	want, err := parseFingerprint(in.String("ca-fingerprint"))
	if err != nil {
		return "", err
	}
	chain, err := chainOf(ctx, at)
	if err != nil {
		return "", err
	}
	if want == "" {
		return "", refuseUnknown(in, at, chain)
	}
	for _, c := range chain {
		if sum := sha256.Sum256(c.Raw); hex.EncodeToString(sum[:]) == want {
			return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})), nil
		}
	}
	return "", cluster.Errorf(cluster.KindUnauthenticated, "ca_fingerprint",
		"cannot verify the server at %s", at.Host).
		Because("none of its certificates matches the fingerprint").
		WithHint("compare the fingerprint with the one on the server's console; do not continue if they differ")
}

// signedBy refuses a file whose authorities did not sign the server's certificate.
func signedBy(ctx context.Context, at *url.URL, file string, authorities []byte) error {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(authorities) {
		return cluster.Invalid("ca", "%s contains no PEM certificate", file)
	}
	if at.Scheme == "http" {
		return nil
	}
	chain, err := chainOf(ctx, at)
	if err != nil {
		return err
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: pool,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return cluster.Errorf(cluster.KindUnauthenticated, "ca", "login failed").
			Because("the server's certificate is not signed by the CA in %s", file).
			WithHint("use the --ca-fingerprint that paas users invite prints; paas trust prints a different CA, the one for apps")
	}
	return nil
}

// parseFingerprint reads "sha256:" and 64 hex digits, with or without colons, and
// returns the digits; "" is none.
func parseFingerprint(text string) (string, error) {
	digits := strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(text), ":", ""), "sha256")
	if raw, err := hex.DecodeString(digits); text != "" && (err != nil || len(raw) != sha256.Size) {
		return "", cluster.Invalid("ca_fingerprint", "invalid fingerprint").
			Because("expected sha256: followed by 64 hex digits").
			WithHint("copy the entire fingerprint from the server's console")
	}
	return digits, nil
}

// refuseUnknown is for servers without a fingerprint: those that the system's
// roots vouch for are fine.
func refuseUnknown(in *command.Invocation, at *url.URL, chain []*x509.Certificate) error {
	pool := x509.NewCertPool()
	for _, c := range chain[1:] {
		pool.AddCert(c)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{DNSName: at.Hostname(), Intermediates: pool}); err == nil {
		return nil
	}
	return cluster.Errorf(cluster.KindUnauthenticated, "ca_fingerprint", "the server at %s is not trusted yet", at.Host).
		Because("its certificate is from the cluster's internal CA, and no fingerprint was given").
		WithHint("use the full login command, including --ca-fingerprint: a server prints it on first start,\n" +
			"and an owner can get one from paas users invite NAME\n" +
			"if the cluster should have a public certificate, an owner can find out why it has none: paas doctor")
}

// chainOf is the certificates that a server shows. They are not to be trusted
// before their fingerprint is compared.
func chainOf(ctx context.Context, at *url.URL) ([]*x509.Certificate, error) {
	d := tls.Dialer{NetDialer: &net.Dialer{Timeout: 5 * time.Second}, Config: &tls.Config{
		InsecureSkipVerify: true, // nothing is sent on this connection: only the chain is looked at
		ServerName:         at.Hostname(), MinVersion: tls.VersionTLS12}}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := d.DialContext(ctx, "tcp", at.Host)
	if err != nil {
		return nil, cluster.Errorf(cluster.KindUnavailable, "unreachable", "cannot reach the server at %s", at.Host).
			Because("%v", rest.RootCause(err)).WithHint("check the address and the firewall").Wrap(err)
	}
	defer conn.Close()
	chain := conn.(*tls.Conn).ConnectionState().PeerCertificates
	if len(chain) == 0 {
		return nil, cluster.Errorf(cluster.KindUnavailable, "tls", "the server at %s sent no certificate", at.Host)
	}
	return chain, nil
}

// exchangeToken makes a one-time token a lasting one; a lasting one stays as it is.
func exchangeToken(ctx context.Context, t *command.Target, name, version string) (*rest.Actor, error) {
	client, err := t.Client(version)
	if err != nil {
		return nil, err
	}
	made, err := client.Login(ctx, api.Login{Name: name})
	switch cluster.KindOf(err) {
	case cluster.KindForbidden, cluster.KindUnauthenticated:
		who, whoErr := client.Whoami(ctx)
		if whoErr != nil {
			return nil, err
		}
		return who, nil
	}
	if err != nil {
		return nil, err
	}
	t.Token = cluster.Redacted(made.Text)
	if client, err := t.Client(version); err == nil {
		if who, err := client.Whoami(ctx); err == nil {
			return who, nil
		}
	}
	// The one-time token is spent, so the login must not fail now. The scope approximates the role.
	return &rest.Actor{Token: made.ID, Name: cmp.Or(string(made.User), made.Name), Scope: made.Scope, Apps: made.Apps}, nil
}
