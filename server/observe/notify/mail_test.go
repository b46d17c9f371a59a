package notify

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/server/control/outgoing"
)

// tlsServer returns a server with a certificate for 127.0.0.1, and that certificate as PEM.
func tlsServer(t *testing.T) (*httptest.Server, string) {
	web := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(web.Close)
	return web, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
}

// relay describes an SMTP server. It refuses EHLO names without a dot, and accepts the user paas with "secret".
type relay struct {
	startTLS, implicitTLS bool
	auth                  string // the offered mechanisms
}

// start serves one session on loopback, and sends its transcript.
func (r relay) start(t *testing.T) (port, ca string, transcript <-chan string) {
	t.Helper()
	web, ca := tlsServer(t)
	l := fixture.Listen(t)
	done := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		if r.implicitTLS {
			conn = tls.Server(conn, web.TLS)
		}
		done <- r.serve(conn, web.TLS)
	}()
	_, port, _ = net.SplitHostPort(l.Addr().String())
	return port, ca, done
}

func encoded(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func (r relay) serve(conn net.Conn, config *tls.Config) string {
	var transcript strings.Builder
	in, closed := bufio.NewReader(conn), false
	ask := func(reply string) string {
		_, _ = fmt.Fprintf(conn, "%s\r\n", reply)
		line, err := in.ReadString('\n')
		transcript.WriteString(line)
		closed = err != nil
		return strings.TrimSpace(line)
	}
	for reply := "220 here"; ; {
		verb, arg, _ := strings.Cut(ask(reply), " ")
		mechanism, initial, _ := strings.Cut(arg, " ")
		reply = "250 ok"
		switch {
		case closed, verb == "QUIT": // some servers do not reply to QUIT
			return transcript.String()
		case (verb == "EHLO" || verb == "HELO") && !strings.Contains(arg, "."):
			reply = "504 5.5.2 need a fully qualified name"
		case verb == "EHLO" && r.startTLS:
			reply = "250-here\r\n250 STARTTLS"
		case verb == "EHLO":
			reply = "250-here\r\n250 AUTH " + r.auth
		case verb == "STARTTLS":
			_, _ = io.WriteString(conn, "220 go\r\n")
			conn = tls.Server(conn, config)
			in, r.startTLS = bufio.NewReader(conn), false
			line, _ := in.ReadString('\n')
			transcript.WriteString(line)
			reply = "250-here\r\n250 AUTH " + r.auth
		case verb == "AUTH" && !strings.Contains(r.auth, mechanism):
			reply = "504 5.7.4 unrecognized authentication type"
		case verb == "AUTH" && (mechanism == "PLAIN" && initial == encoded("\x00paas\x00secret") || mechanism == "LOGIN" &&
			ask("334 "+encoded("Username:")) == encoded("paas") && ask("334 "+encoded("Password:")) == encoded("secret")):
			reply = "235 welcome"
		case verb == "AUTH":
			reply = "535 5.7.8 wrong password"
		case verb == "DATA":
			for line, err := ask("354 go"), error(nil); line != ".\r\n" && err == nil; transcript.WriteString(line) {
				line, err = in.ReadString('\n')
			}
		}
	}
}

func sendMail(ctx context.Context, server, ca string, n Notification) error {
	a := Access{To: "ops@example.com", From: "paas@example.com", SMTP: server, User: "paas", Password: "secret", CA: ca}
	_, err := NewSender(outgoing.Guard{Inside: true}).Send(ctx, cluster.TargetEmail, a, n)
	return err
}

func TestMailIsEncryptedAndWhole(t *testing.T) {
	port, ca, transcript := relay{startTLS: true, auth: "PLAIN"}.start(t)
	if err := sendMail(t.Context(), "127.0.0.1:"+port, ca, notification()); err != nil {
		t.Fatal(err)
	}
	session, data, _ := strings.Cut(await.Receive(t, "the session", transcript), "DATA\r\n")
	for _, want := range []string{"EHLO apps.example.com\r\nSTARTTLS\r\n", "AUTH PLAIN ", "MAIL FROM:<paas@example.com>",
		"RCPT TO:<ops@example.com>"} {
		if !strings.Contains(session, want) {
			t.Errorf("the session lacks %q: %s", want, session)
		}
	}
	data, _, _ = strings.Cut(data, "\r\n.\r\n")
	m, err := mail.ReadMessage(strings.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(base64.NewDecoder(base64.StdEncoding, m.Body))
	if err != nil || !strings.Contains(string(text), "Critical: node <h4> is not responding\n\nResolved: ") {
		t.Errorf("%q: %v", text, err)
	}
	if m.Header.Get("Subject") != "[paas] Critical: node <h4> is not responding (and 1 more)" ||
		!strings.HasSuffix(m.Header.Get("Message-ID"), "@example.com>") {
		t.Errorf("headers: %v", m.Header)
	}
}

func TestMailReachesCommonRelays(t *testing.T) {
	for name, c := range map[string]struct {
		relay  relay
		server string
		domain cluster.Hostname
		want   string // in the session
	}{
		"only LOGIN":                {relay{startTLS: true, auth: "LOGIN XOAUTH2"}, "127.0.0.1:", "example.com", "AUTH LOGIN"},
		"PLAIN before CRAM-MD5":     {relay{startTLS: true, auth: "CRAM-MD5 PLAIN"}, "127.0.0.1:", "example.com", "AUTH PLAIN"},
		"a cluster at localhost":    {relay{startTLS: true, auth: "PLAIN"}, "127.0.0.1:", "localhost", "EHLO [127.0.0.1]"},
		"self-signed on loopback":   {relay{startTLS: true, auth: "PLAIN"}, "localhost:", "example.com", "STARTTLS"},
		"no TLS on loopback":        {relay{auth: "LOGIN"}, "smtp://127.0.0.1:", "example.com", "AUTH LOGIN"},
		"implicit TLS, not on :465": {relay{implicitTLS: true, auth: "PLAIN"}, "smtps://127.0.0.1:", "example.com", "AUTH PLAIN"},
	} {
		port, _, transcript := c.relay.start(t)
		n := notification()
		n.Domain = c.domain
		if err := sendMail(t.Context(), c.server+port, "", n); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := await.Receive(t, "the session", transcript); !strings.Contains(got, c.want) {
			t.Errorf("%s: the session lacks %q: %s", name, c.want, got)
		}
	}
}

// With a CA, loopback has the same rules as other addresses.
func TestPasswordNeedsVerifiedTLS(t *testing.T) {
	for want, c := range map[string]struct {
		relay relay
		host  string
	}{"certificate": {relay{startTLS: true, auth: "PLAIN"}, "localhost"}, "STARTTLS": {relay{auth: "PLAIN"}, "127.0.0.1"}} {
		port, ca, transcript := c.relay.start(t)
		if err := sendMail(t.Context(), c.host+":"+port, ca, notification()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error about the %s", err, want)
		}
		if got := await.Receive(t, "the session", transcript); strings.Contains(got, "AUTH") {
			t.Errorf("the server got the password: %s", got)
		}
	}
}

func TestSilentMailServerSuggestsImplicitTLS(t *testing.T) {
	port, _, _ := relay{implicitTLS: true}.start(t)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	err := sendMail(ctx, "127.0.0.1:"+port, "", notification())
	if err == nil || !strings.Contains(err.Error(), "smtps://") && !strings.HasPrefix(err.Error(), "dial") { // a stalled test
		t.Errorf("got %v", err)
	}
}

func FuzzParseMailServer(f *testing.F) {
	f.Add("smtps://[::1]")
	f.Add("mail.example.com:587")
	f.Fuzz(func(t *testing.T, text string) {
		if m, ok := parseMailServer(text); ok && (m.host == "" || m.port == "") {
			t.Errorf("%q is %+v", text, m)
		}
	})
}
