package rest

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/internal/wait"
)

// errNoHeartbeat ends a stream whose heartbeats have stopped.
var errNoHeartbeat = errors.New("no heartbeat")

// maxLine bounds one line of a stream: a log line is at most 16 KiB of text.
const maxLine = 1 << 20

// Lines sends a request and calls each for every line of the response, until each returns an error.
func (c *Client) Lines(ctx context.Context, q Request, each func([]byte) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	res, err := c.stream(ctx, q)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if q.Opened != nil {
		q.Opened()
	}
	timer := time.AfterFunc(streamSilence, func() { cancel(errNoHeartbeat) })
	defer timer.Stop()

	s := bufio.NewScanner(wait.ResetOnRead(res.Body, timer, streamSilence))
	s.Buffer(make([]byte, 0, 4096), maxLine)
	for s.Scan() {
		if err := each(s.Bytes()); err != nil {
			return err
		}
	}
	err = s.Err()
	if context.Cause(ctx) == errNoHeartbeat {
		err = errNoHeartbeat
	}
	if err != nil {
		return c.InterruptedError(ctx, err)
	}
	return nil
}

// ReadNDJSON reads a stream of T. A line of kind "failed" carries the error that
// ended it.
func ReadNDJSON[T any](ctx context.Context, c *Client, q Request, each func(T) error) error {
	return c.Lines(ctx, q, func(line []byte) error {
		if len(line) == 0 {
			return nil // heartbeat
		}
		var failed failedLine
		if err := json.Unmarshal(line, &failed); err != nil {
			return c.InterruptedError(ctx, fmt.Errorf("read a line: %w", err))
		}
		if failed.Kind == KindFailed && failed.Error != nil {
			return failed.Error
		}
		var v T
		if err := json.Unmarshal(line, &v); err != nil {
			return c.InterruptedError(ctx, fmt.Errorf("read a line: %w", err))
		}
		return each(v)
	})
}

// unreachableError converts a transport error into an error for users. It leaves the error of a cancelled ctx unchanged.
func (c *Client) unreachableError(ctx context.Context, err error) error {
	if e := (*cluster.Error)(nil); errors.As(err, &e) {
		return err
	}
	if cause := ctx.Err(); cause != nil && !errors.Is(err, errNoResponse) && !errors.Is(err, errNoHeartbeat) {
		return cause
	}
	var verify *tls.CertificateVerificationError
	var authority x509.UnknownAuthorityError
	var hostname x509.HostnameError
	var invalid x509.CertificateInvalidError
	var record tls.RecordHeaderError
	unavailable := func(code, format string, args ...any) *cluster.Error {
		return cluster.Errorf(cluster.KindUnavailable, code, format, args...).Wrap(err)
	}
	if isWrongProtocol(err) {
		return unavailable("no_server", "%s is not a paas server", c.base.Host).
			Because("it does not serve the API; it may be an agent's port").
			WithFix("use a server's address; to list the servers from a CLI that is logged in", "paas cluster status")
	}
	switch {
	case errors.Is(err, errNoResponse):
		return unavailable("no_answer", "no response from the server at %s", c.base.Host).Because("the request timed out").
			WithHint("try again")
	case errors.Is(err, errNoHeartbeat):
		return unavailable("silent", "the server at %s stopped responding", c.base.Host).WithHint("try again")
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired: // or not good yet
		return unavailable("tls_expired", "the certificate of the server at %s has expired or is not yet valid", c.base.Host).
			Because("it is valid from %s to %s, and the local time is %s", format.Minute(invalid.Cert.NotBefore),
				format.Minute(invalid.Cert.NotAfter), format.Minute(time.Now())).
			WithFix("check the clock and the certificate", "paas doctor")
	case errors.As(err, &verify), errors.As(err, &authority), errors.As(err, &hostname):
		return unavailable("tls_pin", "the server at %s is not the one you logged in to", c.base.Host).
			Because("its certificate was not signed by the cluster's internal CA").
			WithFix("if the cluster was reinstalled, log in again", "paas login URL")
	case errors.As(err, &record), errors.Is(err, http.ErrSchemeMismatch):
		return unavailable("tls", "the server at %s does not use TLS", c.base.Host).WithHint("check the address and port")
	}
	return unavailable("unreachable", "cannot reach the server at %s", c.base.Host).Because("%s", RootCause(err)).
		WithFixes(c.startFix())
}

// isWrongProtocol reports whether the peer speaks TLS but does not offer the API's protocols.
func isWrongProtocol(err error) bool {
	var verify *tls.CertificateVerificationError
	if errors.As(err, &verify) && len(verify.UnverifiedCertificates) > 0 &&
		identity.RoleIn(verify.UnverifiedCertificates[0]) == identity.RoleAgent {
		return true
	}
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error" && op.Err.Error() == "tls: no application protocol"
}

// startFix returns the fix for an unreachable server. It suggests starting the server only if that is local.
func (c *Client) startFix() cluster.Fix {
	if ip, err := netip.ParseAddr(c.base.Hostname()); c.base.Hostname() == "localhost" || err == nil && ip.Unmap().IsLoopback() {
		return cluster.NewFix("is the server running? start it", "paas up")
	}
	return cluster.Fix{Text: "check that the server is running and that no firewall blocks the port"}
}

// InterruptedError converts a transport error in the middle of a response into an error for users.
func (c *Client) InterruptedError(ctx context.Context, err error) error {
	err = c.unreachableError(ctx, err)
	if e := (*cluster.Error)(nil); errors.As(err, &e) && e.Code == "unreachable" {
		return cluster.Errorf(cluster.KindUnavailable, "broken", "lost the connection to the server at %s", c.base.Host).
			Because("%s", RootCause(e.Err)).WithFix("check the result", "paas status").Wrap(e.Err)
	}
	return err
}

// LostConnection reports whether err is that of a response whose connection broke or fell silent.
func LostConnection(err error) bool {
	return cluster.HasCode(err, "broken") || cluster.HasCode(err, "silent")
}

// RootCause returns the innermost error, such as "connection refused" without the operations and addresses around it.
func RootCause(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		err = inner
	}
}
