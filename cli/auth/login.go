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
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// LoginVerb returns the command "paas login".
func LoginVerb() *command.Verb {
	return &command.Verb{Name: "login", Group: command.GroupSelf, Summary: "log in to a cluster", Args: "URL",
		Takes: command.One, Run: login,
		About: "Without a token it shows an address: a person who is logged in there in a browser agrees. A\n" +
			"one-time token, as the server's console shows it, is exchanged for a lasting one. The server is\n" +
			"known by a public certificate, or else by the fingerprint of its authority, never by its address.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "token", Usage: "`TOKEN` from the server's console or from paas token create; - is stdin"},
			&cli.StringFlag{Name: "ca-fingerprint", Usage: "`SHA256` of the cluster's authority: sha256:…"},
			&cli.StringFlag{Name: "ca", Usage: "`FILE` with the cluster's authority (PEM), instead of the fingerprint"},
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the context; the host's if it is not given"},
		},
		Examples: []string{"paas login https://192.0.2.10:7443 --ca-fingerprint sha256:… --token paas_…",
			"paas login https://apps.example.com:443"}}
}

func login(ctx context.Context, in *command.Invocation) error {
	at, err := ServerURL(in.Arg(0))
	if err != nil {
		return err
	}
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t := &command.Target{Name: in.String("name"), Server: at.String()}
	if t.Name == "" {
		t.Name = strings.ReplaceAll(at.Hostname(), ":", "-")
	}
	if err := command.ValidateContextName(t.Name); err != nil {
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
	if t.CA, err = loginAuthority(ctx, in, at); err != nil {
		return err
	}
	if t.Token == "" {
		if t.Token, err = loginInBrowser(ctx, in, t); err != nil {
			return err
		}
	}
	who, err := exchangeToken(ctx, t, TokenName(in.Env), in.Version)
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		return display.AsError(err).WithHint("the server's first token works once; ask an admin for another: paas token create")
	}
	if err != nil {
		return err
	}
	if err := files.Put(t, command.MakeCurrent); err != nil {
		return err
	}
	return in.Print(who, func(o *display.Output) {
		o.Done("logged in as %s (%s) on context %s", who.Name, who.Scope, t.Name)
		o.Next("paas apps create")
	})
}

// ServerURL parses a server's address. A host name such as "paas.example.com" is enough.
func ServerURL(arg string) (*url.URL, error) {
	if !strings.Contains(arg, "://") {
		arg = "https://" + arg
	}
	u, err := url.Parse(arg)
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, cluster.Invalid("url", "%q is no server's address", arg).
			WithHint("an address looks like https://192.0.2.10:7443")
	}
	if u.Port() == "" && u.Scheme == "https" {
		u.Host = net.JoinHostPort(u.Hostname(), "7443")
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}

// loginAuthority is the certificate that the server must be signed by: a file's, or
// the one in the server's chain that has the fingerprint.
func loginAuthority(ctx context.Context, in *command.Invocation, at *url.URL) (string, error) {
	if file := in.String("ca"); file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return "", cluster.Invalid("ca", "%s cannot be read", file).Because("%v", err)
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
		"the server at %s is not the one that you mean", at.Host).
		Because("no certificate that it shows has that fingerprint").
		WithHint("compare the fingerprint with the one on the server's console; do not go on if they differ")
}

// signedBy refuses a file whose authorities did not sign the server's certificate.
func signedBy(ctx context.Context, at *url.URL, file string, authorities []byte) error {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(authorities) {
		return cluster.Invalid("ca", "%s has no certificate in PEM", file)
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
		return cluster.Errorf(cluster.KindUnauthenticated, "ca", "you are not logged in").
			Because("the server's certificate is not signed by the authority in %s", file).
			WithHint("give --ca-fingerprint instead, as paas users invite prints it; paas trust prints the authority of apps, which is another one")
	}
	return nil
}

// parseFingerprint reads "sha256:" and 64 hex digits, with or without colons, and
// returns the digits; "" is none.
func parseFingerprint(text string) (string, error) {
	digits := strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(text), ":", ""), "sha256")
	if raw, err := hex.DecodeString(digits); text != "" && (err != nil || len(raw) != sha256.Size) {
		return "", cluster.Invalid("ca_fingerprint", "this is no fingerprint").
			Because("a fingerprint is sha256: and 64 hex digits").
			WithHint("copy the whole of it from the server's console")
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
	return cluster.Errorf(cluster.KindUnauthenticated, "ca_fingerprint", "the server at %s is not known yet", at.Host).
		Because("its certificate is the cluster's own, and no fingerprint was given").
		WithHint("copy the whole command, with --ca-fingerprint: an owner gets it from paas users invite NAME,\nand the first start of a server prints it")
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
			Because("%v", api.RootCause(err)).WithHint("check the address and the firewall").Wrap(err)
	}
	defer conn.Close()
	chain := conn.(*tls.Conn).ConnectionState().PeerCertificates
	if len(chain) == 0 {
		return nil, cluster.Errorf(cluster.KindUnavailable, "tls", "the server at %s shows no certificate", at.Host)
	}
	return chain, nil
}

// exchangeToken makes a one-time token a lasting one; a lasting one stays as it is.
func exchangeToken(ctx context.Context, t *command.Target, name, version string) (*api.Actor, error) {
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
	return &api.Actor{Token: made.ID, Name: cmp.Or(string(made.User), made.Name), Scope: made.Scope, Apps: made.Apps}, nil
}
