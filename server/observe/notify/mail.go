package notify

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/wneessen/go-mail"

	"paas/cluster"
	"paas/server/control/outgoing"
)

// portSMTPS is the port on which mail servers use implicit TLS.
const portSMTPS = "465"

// mailServer is the parsed address of an SMTP server.
type mailServer struct {
	host, port  string
	implicitTLS bool
}

// parseMailServer parses HOST:PORT, smtp://HOST:PORT or smtps://HOST[:PORT].
func parseMailServer(text string) (m mailServer, ok bool) {
	text, implicit := strings.CutPrefix(text, "smtps://")
	if !implicit {
		text = strings.TrimPrefix(text, "smtp://")
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil && implicit {
		host, port, err = net.SplitHostPort(text + ":" + portSMTPS)
	}
	return mailServer{host, port, implicit || port == portSMTPS}, err == nil && validHost(host) && validPort(port)
}

func (m mailServer) onLoopback() bool {
	ip, err := netip.ParseAddr(m.host)
	return m.host == "localhost" || err == nil && ip.IsLoopback()
}

// mail sends a notification by SMTP. It requires TLS with a valid certificate, unless the server is on loopback.
func (s *Sender) mail(ctx context.Context, a Access, n Notification) (string, error) {
	server, ok := parseMailServer(a.SMTP)
	if !ok {
		return "", errors.New("the mail server's address is not valid")
	}
	message, err := newMessage(a, n)
	if err != nil {
		return "", fmt.Errorf("write the mail: %w", err)
	}
	conn, err := s.guard.Dialer(dialTimeout).DialContext(ctx, "tcp", net.JoinHostPort(server.host, server.port))
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // go-mail sets its own deadlines
	client, err := mail.NewClient(server.host, server.options(conn, a, n.Domain)...)
	if err != nil {
		return "", err
	}
	if err := client.DialWithContext(ctx); err != nil {
		if ctx.Err() != nil && !server.implicitTLS {
			return "", errors.New("the mail server did not respond in time; if it expects TLS, use smtps://HOST:PORT")
		}
		return "", fmt.Errorf("connect to the mail server: %w", outgoing.Explain(err))
	}
	if err := client.Send(message); !message.IsDelivered() {
		return "", fmt.Errorf("send the mail: %w", err)
	}
	_ = client.Close() // some servers only hang up
	return "accepted by the mail server for " + a.To, nil
}

// options configures go-mail for a session on conn.
func (m mailServer) options(conn net.Conn, a Access, domain cluster.Hostname) []mail.Option {
	config, policy := a.tlsConfig(), mail.TLSMandatory
	config.ServerName = m.host
	// PLAIN and LOGIN come first: servers also offer mechanisms that their password store cannot serve.
	mechanisms := []mail.SMTPAuthType{mail.SMTPAuthPlain, mail.SMTPAuthLogin}
	if m.onLoopback() && a.CA == "" { // a stock Postfix has a self-signed certificate for another name
		config.InsecureSkipVerify, policy = true, mail.TLSOpportunistic
		mechanisms = []mail.SMTPAuthType{mail.SMTPAuthPlainNoEnc, mail.SMTPAuthLoginNoEnc}
	}
	if m.implicitTLS {
		conn, policy = tls.Client(conn, config), mail.NoTLS
	}
	options := []mail.Option{mail.WithTLSConfig(config), mail.WithTLSPolicy(policy), mail.WithoutNoop(),
		mail.WithoutRset(), mail.WithHELO(heloName(domain, conn.LocalAddr())),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil })}
	if a.User != "" {
		options = append(options, mail.WithOpportunisticSMTPAuth(mechanisms...), mail.WithUsername(a.User),
			mail.WithPassword(a.Password))
	}
	return options
}

// heloName returns the name for EHLO. Relays refuse a name that is not fully qualified, such as localhost, so an
// address literal replaces it (RFC 5321, 4.1.3).
func heloName(domain cluster.Hostname, local net.Addr) string {
	address, err := netip.ParseAddrPort(local.String())
	if strings.Contains(string(domain), ".") || err != nil {
		return string(domain)
	}
	if ip := address.Addr().Unmap(); ip.Is4() {
		return "[" + ip.String() + "]"
	}
	return "[IPv6:" + address.Addr().WithZone("").String() + "]"
}

// newMessage returns the e-mail for n. The body is in base64, which relays do not alter.
func newMessage(a Access, n Notification) (*mail.Msg, error) {
	m := mail.NewMsg(mail.WithEncoding(mail.EncodingB64), mail.WithNoDefaultUserAgent())
	_, domain, _ := strings.Cut(a.From, "@")
	m.SetMessageIDWithValue(rand.Text() + "@" + domain)
	m.SetDateWithValue(n.At)
	m.Subject("[paas] " + outgoing.Excerpt(n.subject()))
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetBodyString(mail.TypeTextPlain, n.text()+"\n")
	return m, errors.Join(m.From(a.From), m.To(a.To))
}
