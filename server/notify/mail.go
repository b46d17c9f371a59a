package notify

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/netip"
	"net/smtp"
	"strings"
	"time"

	"paas/server/outgoing"
)

// portSMTPS is the port on which mail servers use implicit TLS.
const portSMTPS = "465"

// mail sends a notification by SMTP. It requires TLS unless the mail server is on this host.
func (s *Sender) mail(ctx context.Context, a Access, l Notification) (string, error) {
	host, port, err := net.SplitHostPort(a.SMTP)
	if err != nil {
		return "", fmt.Errorf("parse the mail server's address: %w", err)
	}
	conn, err := s.dialer.DialContext(ctx, "tcp", a.SMTP)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if end, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(end); err != nil {
			return "", err
		}
	}
	config := s.tls.Clone()
	config.ServerName = host
	if port == portSMTPS {
		conn = tls.Client(conn, config)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return "", fmt.Errorf("greet the mail server: %w", err)
	}
	defer c.Close()
	if err := startTLS(c, config, port == portSMTPS || onThisHost(host)); err != nil {
		return "", err
	}
	if a.User != "" {
		if err := c.Auth(smtp.PlainAuth("", a.User, a.Password, host)); err != nil {
			return "", fmt.Errorf("log in to the mail server: %w", err)
		}
	}
	if err := sendMail(c, a, l); err != nil {
		return "", err
	}
	_ = c.Quit() // some servers only hang up
	return "accepted by the mail server for " + a.To, nil
}

// startTLS upgrades the connection if the server offers STARTTLS. Otherwise it fails, unless enough is set.
func startTLS(c *smtp.Client, config *tls.Config, enough bool) error {
	if ok, _ := c.Extension("STARTTLS"); ok {
		if err := c.StartTLS(config); err != nil {
			return fmt.Errorf("encrypt the connection to the mail server: %w", err)
		}
		return nil
	}
	if !enough {
		return errors.New("the mail server does not support encryption (STARTTLS)")
	}
	return nil
}

func onThisHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

func sendMail(c *smtp.Client, a Access, l Notification) error {
	if err := c.Mail(a.From); err != nil {
		return fmt.Errorf("set the sender: %w", err)
	}
	if err := c.Rcpt(a.To); err != nil {
		return fmt.Errorf("set the recipient: %w", err)
	}
	w, err := c.Data()
	if err != nil {
		return fmt.Errorf("send the mail: %w", err)
	}
	if _, err := w.Write(message(a, l)); err != nil {
		return fmt.Errorf("send the mail: %w", err)
	}
	if err := w.Close(); err != nil {
		return fmt.Errorf("send the mail: %w", err)
	}
	return nil
}

// message returns a complete e-mail. The body is in base64, which relays do not alter.
func message(a Access, l Notification) []byte {
	var b bytes.Buffer
	_, domain, _ := strings.Cut(a.From, "@")
	for _, h := range [][2]string{{"From", a.From}, {"To", a.To},
		{"Message-ID", "<" + rand.Text() + "@" + domain + ">"}, // large providers refuse mail without one
		{"Subject", mime.QEncoding.Encode("utf-8", "[paas] "+outgoing.Excerpt(l.subject()))},
		{"Date", l.At.Format(time.RFC1123Z)}, {"MIME-Version", "1.0"}, {"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "base64"}, {"Auto-Submitted", "auto-generated"}} {
		fmt.Fprintf(&b, "%s: %s\r\n", h[0], h[1])
	}
	b.WriteString("\r\n")
	text := base64.StdEncoding.EncodeToString([]byte(l.text() + "\n"))
	for len(text) > 76 {
		b.WriteString(text[:76] + "\r\n")
		text = text[76:]
	}
	b.WriteString(text + "\r\n")
	return b.Bytes()
}
