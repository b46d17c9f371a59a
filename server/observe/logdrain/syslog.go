package logdrain

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"paas/internal/wait"
	"paas/server/control/outgoing"
)

// syslog is a Target that receives RFC 5424 messages over TCP, framed by octet counting (RFC 6587, 3.4.1).
type syslog struct {
	address string
	url     *url.URL
	dialer  *net.Dialer
	trust   *tls.Config
	conn    net.Conn      // nil if not connected
	ended   chan struct{} // closed when conn has no more to read
}

func newSyslog(address string, u *url.URL, d *net.Dialer, trust *tls.Config) *syslog {
	return &syslog{address: address, url: u, dialer: d, trust: trust}
}

func (s *syslog) Address() string { return s.address }

func (s *syslog) Close() {
	if s.conn != nil {
		_ = s.conn.Close()
		<-s.ended
		s.conn = nil
	}
}

func (s *syslog) Pack(lines []Line) Payload {
	var out []byte
	for i := range lines {
		for _, message := range rfc5424(&lines[i]) {
			out = strconv.AppendInt(out, int64(len(message)), 10)
			out = append(out, ' ')
			out = append(out, message...)
		}
	}
	return out
}

// Send writes p. Syslog has no responses, so lines count as delivered when TCP has acknowledged them.
func (s *syslog) Send(ctx context.Context, p Payload) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	if err := s.connect(ctx); err != nil {
		return "", outgoing.Explain(err)
	}
	conn := s.conn // Close may clear s.conn while the function below runs

	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // interrupts a blocked write
	defer stop()
	_, err := conn.Write(p)
	if err == nil {
		err = s.awaitAck(ctx)
	}
	if err != nil {
		s.Close()
		return "", outgoing.Explain(err)
	}
	return "acknowledged by TCP; syslog sends no response", nil
}

// connect opens a connection unless the current connection is still open.
func (s *syslog) connect(ctx context.Context) error {
	if s.conn != nil {
		select {
		case <-s.ended:
			s.Close()
		default:
			return nil
		}
	}
	dial, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var conn net.Conn
	var err error
	if s.url.Scheme == "tls" {
		conn, err = (&tls.Dialer{NetDialer: s.dialer, Config: s.trust}).DialContext(dial, "tcp", s.url.Host)
	} else {
		conn, err = s.dialer.DialContext(dial, "tcp", s.url.Host)
	}
	if err != nil {
		return err
	}
	s.conn, s.ended = conn, make(chan struct{})
	go func(ended chan struct{}) {
		defer close(ended)
		_, _ = io.Copy(io.Discard, conn) // returns when the connection closes
	}(s.ended)
	return nil
}

// pollsAfterEOF is how often awaitAck polls after the target has closed its side. Some targets half-close the
// connection immediately and keep reading.
const pollsAfterEOF = 8

var errTargetEnded = errors.New("the destination closed the connection")

// awaitAck waits until TCP has acknowledged all written bytes. Otherwise, lines in flight to a target that has stopped
// would be lost silently.
func (s *syslog) awaitAck(ctx context.Context) error {
	looks := pollsAfterEOF
	backoff := wait.Backoff{First: time.Millisecond, Limit: 100 * time.Millisecond}
	for {
		n, err := unackedBytes(s.conn)
		if err != nil || n == 0 {
			return err
		}
		select {
		case <-s.ended:
			looks--
			if looks == 0 {
				return errTargetEnded
			}
		default:
		}
		if err := wait.Sleep(ctx, backoff.Next()); err != nil {
			return err
		}
	}
}

// severities maps log levels to syslog severities.
var severities = map[string]int{"debug": 7, "info": 6, "warn": 4, "error": 3}

// userFacility is syslog's facility for user-level messages, multiplied by 8.
const userFacility = 1 << 3

const (
	// maxMessageBytes is below rsyslog's default limit of 8,096 bytes. It would parse the rest of a longer message as a
	// new one, with a header from the app's text.
	maxMessageBytes = 8000
	// maxDataBytes limits the structured data, so that each message has room for text.
	maxDataBytes = 6000
	// maxValueBytes limits one value of the structured data before it is escaped.
	maxValueBytes = 2000
)

// rfc5424 formats l as syslog messages with the same header: one, or several for a long line.
func rfc5424(l *Line) (messages []string) {
	header := syslogHeader(l)
	if l.Text == "" {
		return []string{header}
	}
	for text := l.Text; text != ""; {
		part := prefix(text, maxMessageBytes-len(header)-1)
		messages, text = append(messages, header+" "+part), text[len(part):]
	}
	return messages
}

// prefix returns at most n bytes of text, without splitting a character. n must be at least utf8.UTFMax.
func prefix(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for end := n; end > n-utf8.UTFMax; end-- {
		if utf8.RuneStart(text[end]) {
			return text[:end]
		}
	}
	return text[:n]
}

// syslogHeader returns a message up to its text. The app is the APP-NAME, the replica the PROCID and the source the
// MSGID. Other labels become structured data.
func syslogHeader(l *Line) string {
	var out strings.Builder
	severity, ok := severities[l.label("level")]
	if !ok {
		severity = severities["info"]
	}
	source := l.label("source")
	app, instance := l.label("app"), l.label("instance")
	app = cmp.Or(app, "paas")
	instance = cmp.Or(instance, source)
	fmt.Fprintf(&out, "<%d>1 %s %s %s %s %s ", userFacility|severity, l.at().Format("2006-01-02T15:04:05.000000Z"),
		headerField(l.label("node"), 255), headerField(app, 48), headerField(instance, 128), headerField(source, 32))
	out.WriteString(structuredData(l))
	return out.String()
}

// headerField formats a header field as printable ASCII without spaces, or "-" if text is empty.
func headerField(text string, most int) string {
	text = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '_'
		}
		return r
	}, text)
	if text == "" {
		return "-"
	}
	return text[:min(len(text), most)]
}

// structuredData formats the labels and fields that are not in the header. 32473 is the enterprise number that RFC 5612
// reserves for documentation.
func structuredData(l *Line) string {
	var out strings.Builder
	l.each(func(name, value string) {
		switch name {
		case "app", "instance", "process", "source", "node":
			return
		}
		name = strings.Map(func(r rune) rune {
			if r <= ' ' || r > '~' || r == '=' || r == ']' || r == '"' {
				return '_'
			}
			return r
		}, name)
		if most := min(maxValueBytes, max((maxDataBytes-out.Len())/3, 16)); len(value) > most {
			value = prefix(value, most) + "…"
		}
		value = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `]`, `\]`).Replace(strings.ToValidUTF8(value, "\uFFFD"))
		if out.Len() < maxDataBytes {
			out.WriteString(" " + name[:min(len(name), 32)] + `="` + value + `"`)
		}
	})
	if out.Len() == 0 {
		return "-"
	}
	return "[paas@32473" + out.String() + "]"
}
