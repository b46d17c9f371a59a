package logdrain

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"

	"paas/cluster"
	"paas/server/control/outgoing"
)

const (
	// dialTimeout limits connecting, including the TLS handshake.
	dialTimeout = 10 * time.Second
	// sendTimeout limits the delivery of one batch.
	sendTimeout = 30 * time.Second
)

// Target is the destination of a drain. It is not safe for concurrent use.
type Target interface {
	// Pack encodes lines for Send.
	Pack(lines []Line) Payload
	// Send delivers p and returns a summary of the response. Any error may be retried, except a final Refusal.
	Send(ctx context.Context, p Payload) (answer string, err error)
	// Address returns the target's address for display, without secrets.
	Address() string
	// Close closes the target's connections.
	Close()
}

// Payload is a batch of lines in a target's wire format.
type Payload []byte

// Refusal is the error for a response that rejects lines.
type Refusal struct {
	Why string
	// Final reports that a retry would fail too, so the lines are lost.
	Final bool
	// Suspect reports that the lines may be the cause, so they are retried only maxSuspectTries times.
	Suspect bool
	// Lines is the number of rejected lines; 0 means all.
	Lines int
	// After is the delay that the target requests before a retry.
	After time.Duration

	status int // of an HTTP response
}

func (r *Refusal) Error() string { return r.Why }

// New returns the Target of a drain. It connects only to addresses that g allows.
func New(t *cluster.DrainTarget, g outgoing.Guard) (Target, error) {
	end, err := t.End()
	if err != nil {
		return nil, err
	}
	trust := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: end.URL.Hostname()}
	if t.CA != "" {
		trust.RootCAs = x509.NewCertPool()
		if !trust.RootCAs.AppendCertsFromPEM([]byte(t.CA)) {
			return nil, errors.New("read the drain's CA: no certificate found")
		}
	}
	if end.Protocol == cluster.DrainSyslog {
		return newSyslog(t.Address(), end.URL, g.Dialer(dialTimeout), trust), nil
	}
	return newHTTPTarget(t, end, g, trust), nil
}
