package notify

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/scripts/heldport"
	"paas/server/outgoing"
)

func notification() Notification {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	return Notification{Cluster: "feedfeedfeedfeed", Domain: "apps.example.com", At: at,
		Begun: []*cluster.Alert{{ID: "1", Rule: "node-down", Severity: cluster.SeverityCritical,
			Summary: "node <h4> is not responding", Labels: map[string]string{"node": "h4"}, Since: at.Add(-time.Minute)}},
		Ended: []*cluster.Alert{{ID: "2", Rule: "disk-full", Severity: cluster.SeverityWarning, Summary: "/data is full",
			Since: at.Add(-time.Hour), Ended: at}}}
}

// listener is a test server that records the last request.
type listener struct {
	*httptest.Server
	path, signature string
	body            []byte
}

func listen(t *testing.T, status int) *listener {
	t.Helper()
	l := &listener{}
	l.Server = heldport.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l.path, l.signature = r.URL.Path, r.Header.Get("Paas-Signature")
		l.body, _ = io.ReadAll(r.Body)
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "thanks\x1b[31m\n")
	}))
	t.Cleanup(l.Close)
	return l
}

func TestWebhooksGetSignedJSON(t *testing.T) {
	l := listen(t, http.StatusOK)
	answer, err := NewSender(nil, outgoing.Guard{Inside: true}).Send(t.Context(), cluster.TargetWebhook,
		Access{URL: l.URL + "/hook", Key: "key"}, notification())
	if err != nil || answer != "200 OK thanks" {
		t.Fatalf("%q, %v", answer, err)
	}
	var got webhookBody
	if err := json.Unmarshal(l.body, &got); err != nil || len(got.Alerts) != 2 || got.Alerts[0].Status != "firing" ||
		got.Alerts[1].Status != "ended" || got.Alerts[1].Ended == nil {
		t.Errorf("got %s, %v", l.body, err)
	}
	want := http.Header{}
	outgoing.Sign(want, "key", notification().At, l.body)
	if l.signature != want.Get("Paas-Signature") || !strings.HasPrefix(l.signature, "t=1767323045,v1=") {
		t.Errorf("signature %q, want %s", l.signature, want)
	}
}

func TestChatsGetText(t *testing.T) {
	l := listen(t, http.StatusOK)
	if _, err := NewSender(nil, outgoing.Guard{Inside: true}).Send(t.Context(), cluster.TargetSlack, Access{URL: l.URL},
		notification()); err != nil {
		t.Fatal(err)
	}
	var got map[string]string
	want := "CRITICAL: node &lt;h4&gt; is not responding\nresolved after 1h0m0s: /data is full\ncluster apps.example.com (feedfeedfeedfeed)"
	if err := json.Unmarshal(l.body, &got); err != nil || got["text"] != want || l.signature != "" {
		t.Errorf("got %q, want %q: %v", got["text"], want, err)
	}
}

func TestAlertmanagersGetTheirOwnAPI(t *testing.T) {
	l := listen(t, http.StatusOK)
	if _, err := NewSender(nil, outgoing.Guard{Inside: true}).Send(t.Context(), cluster.TargetAlertmanager,
		Access{URL: l.URL + "/am/"}, notification()); err != nil {
		t.Fatal(err)
	}
	var got []alertmanagerAlert
	if err := json.Unmarshal(l.body, &got); err != nil || l.path != "/am/api/v2/alerts" || len(got) != 2 {
		t.Fatalf("%s got %s: %v", l.path, l.body, err)
	}
	if got[0].Labels["alertname"] != "node-down" || got[0].Labels["node"] != "h4" ||
		!got[0].EndsAt.After(notification().At) || !got[1].EndsAt.Equal(notification().At) {
		t.Errorf("got %s", l.body)
	}
}

// The path of a chat's URL is enough to post there, so errors must not contain it.
func TestFailuresNameNoSecret(t *testing.T) {
	gone := listen(t, http.StatusOK)
	gone.Close()
	moved, broken := listen(t, http.StatusFound), listen(t, http.StatusInternalServerError)
	for name, url := range map[string]string{"gone": gone.URL, "moved": moved.URL, "broken": broken.URL} {
		_, err := NewSender(nil, outgoing.Guard{Inside: true}).Send(t.Context(), cluster.TargetSlack,
			Access{URL: url + "/hunter2"}, notification())
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if moved.path != "/hunter2" {
		t.Errorf("the letter followed to %s", moved.path)
	}
}

// mailServer accepts one e-mail on loopback and returns the transcript. It uses httptest's certificate.
func mailServer(t *testing.T, encrypts bool) (address string, roots *tls.Config, said <-chan string) {
	t.Helper()
	web := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	pool := x509.NewCertPool()
	pool.AddCert(web.Certificate())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	all := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		all <- converse(conn, web.TLS, encrypts)
	}()
	return l.Addr().String(), &tls.Config{RootCAs: pool}, all
}

func converse(conn net.Conn, config *tls.Config, encrypts bool) string {
	var said strings.Builder
	r := bufio.NewReader(conn)
	answer := func(text string) { _, _ = fmt.Fprintf(conn, "%s\r\n", text) }
	answer("220 here")
	for mail := false; ; {
		line, err := r.ReadString('\n')
		said.WriteString(line)
		word, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch {
		case err != nil:
			return said.String()
		case mail:
			if mail = word != "."; !mail {
				answer("250 taken")
			}
		case word == "EHLO" && encrypts:
			answer("250-here\r\n250-AUTH PLAIN\r\n250 STARTTLS")
		case word == "EHLO":
			answer("250-here\r\n250 AUTH PLAIN")
		case word == "STARTTLS":
			answer("220 go")
			conn = tls.Server(conn, config)
			r, encrypts = bufio.NewReader(conn), false
		case word == "AUTH":
			answer("235 in")
		case word == "DATA":
			answer("354 go")
			mail = true
		case word == "QUIT": // some servers do not reply to QUIT
			return said.String()
		default:
			answer("250 ok")
		}
	}
}

func TestMailIsEncryptedAndWhole(t *testing.T) {
	address, roots, said := mailServer(t, true)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	a := Access{To: "ops@example.com", From: "paas@example.com", SMTP: address, User: "paas", Password: "secret"}
	if answer, err := NewSender(roots, outgoing.Guard{Inside: true}).Send(ctx, cluster.TargetEmail, a,
		notification()); err != nil || !strings.Contains(answer, a.To) {
		t.Fatalf("%q, %v", answer, err)
	}
	mail := <-said
	head, body, _ := strings.Cut(mail[strings.Index(mail, "DATA\r\n")+6:], "\r\n\r\n")
	body, _, _ = strings.Cut(body, "\r\n.\r\n")
	text, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(body, "\r\n", ""))
	if err != nil || !strings.Contains(string(text), "CRITICAL: node <h4> is not responding\nresolved after") {
		t.Errorf("%q: %v", text, err)
	}
	for _, want := range []string{"STARTTLS\r\n", "AUTH PLAIN " +
		base64.StdEncoding.EncodeToString([]byte("\x00paas\x00secret")), "MAIL FROM:<paas@example.com>",
		"RCPT TO:<ops@example.com>"} {
		if !strings.Contains(mail, want) {
			t.Errorf("the mail server was not told %q: %s", want, mail)
		}
	}
	if !strings.Contains(head, "Subject: [paas] node <h4> is not responding") || !strings.Contains(head, "@example.com>\r\nSubject") {
		t.Errorf("head is %s", head)
	}
}

// A mail server with an untrusted certificate does not receive the password.
func TestMailServerCertificateIsVerified(t *testing.T) {
	address, _, _ := mailServer(t, true)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	_, err := NewSender(&tls.Config{RootCAs: x509.NewCertPool()}, outgoing.Guard{Inside: true}).Send(ctx,
		cluster.TargetEmail, Access{To: "a@b", From: "a@b", SMTP: address, User: "u", Password: "p"}, notification())
	if err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("%v, want its certificate refused", err)
	}
}

func TestAccessIsChecked(t *testing.T) {
	mail := Access{To: "ops@example.com", From: "ops@example.com", SMTP: "mail.example.com:587"}
	with := func(change func(*Access)) Access { a := mail; change(&a); return a }
	for _, c := range []struct {
		kind  cluster.TargetKind
		a     Access
		shown string // "" if it is refused
	}{
		{cluster.TargetSlack, Access{URL: "https://chat.example.com/T0/secret"}, "https://chat.example.com"},
		{cluster.TargetWebhook, Access{URL: "http://user:secret@[::1]:8080/x?y=z"}, "http://[::1]:8080"},
		{cluster.TargetWebhook, Access{URL: "ftp://example.com"}, ""},
		{cluster.TargetWebhook, Access{URL: "file:///etc/passwd"}, ""},
		{cluster.TargetWebhook, Access{URL: "https://"}, ""},
		{cluster.TargetWebhook, Access{URL: "https://a b/"}, ""},
		{cluster.TargetWebhook, Access{URL: "https://example.com:0/"}, ""},
		{cluster.TargetWebhook, Access{URL: "https://example.com/" + strings.Repeat("a", maxURL)}, ""},
		{cluster.TargetWebhook, mail, ""},
		{"pigeon", Access{URL: "https://example.com"}, ""},
		{cluster.TargetEmail, mail, "ops@example.com"},
		{cluster.TargetEmail, with(func(a *Access) { a.To = "ops@example.com\r\nBcc: x@example.com" }), ""},
		{cluster.TargetEmail, with(func(a *Access) { a.From = "" }), ""},
		{cluster.TargetEmail, with(func(a *Access) { a.SMTP = "mail.example.com" }), ""},
		{cluster.TargetEmail, with(func(a *Access) { a.URL = "https://example.com" }), ""},
		{cluster.TargetEmail, with(func(a *Access) { a.Password = "p" }), ""},
		{cluster.TargetEmail, with(func(a *Access) { a.User, a.Password = "u", "p\nq" }), ""},
	} {
		shown, err := c.a.Check(c.kind)
		if shown != c.shown || (err == nil) != (c.shown != "") {
			t.Errorf("%s %+.60v: %q, %v, want %q", c.kind, c.a, shown, err, c.shown)
		}
	}
}

// The guard applies to both HTTP and SMTP.
func TestClusterIsNoTarget(t *testing.T) {
	l := listen(t, http.StatusOK)
	at := netip.MustParseAddrPort(l.Listener.Addr().String())
	s := NewSender(nil, outgoing.Guard{Inside: true, Ports: func() []netip.AddrPort { return []netip.AddrPort{at} }})
	for kind, a := range map[cluster.TargetKind]Access{
		cluster.TargetWebhook: {URL: l.URL},
		cluster.TargetEmail:   {To: "a@b", From: "a@b", SMTP: at.String()},
	} {
		if _, err := s.Send(t.Context(), kind, a, notification()); err == nil ||
			!strings.Contains(err.Error(), "traffic between the cluster's nodes") {
			t.Errorf("%v: %v", kind, err)
		}
	}
	if l.body != nil {
		t.Errorf("the target got %s", l.body)
	}
}
