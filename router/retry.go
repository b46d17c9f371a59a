package router

import (
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"

	"paas/router/socket"
	"paas/router/upstream"
)

const (
	// maxAttempts: one retry.
	maxAttempts = 2
	// maxConnects is how many replicas are tried while none took the connection:
	// nothing was sent, and each failure leaves that replica out for the others.
	maxConnects = 3
)

// takenError says that a replica took a request and ended the connection without an answer. The
// request may be the reason, so no other replica gets it.
type takenError struct{ err error }

func (e *takenError) Error() string {
	return "the replica took the request and did not answer: " + e.err.Error()
}
func (e *takenError) Unwrap() error { return e.err }

// unread reports whether a connection over HTTP/1 broke for another reason than the request. A kernel
// resets a connection that is closed with unread bytes, and says an orderly good-bye for a program that
// ends after it has read all. A tunnel that breaks off says none either.
func unread(err error) bool {
	var host *upstream.HostError
	return errors.As(err, &host) || errors.Is(err, socket.ErrNotIdle) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrUnexpectedEOF)
}

// mayRepeat reports whether a failed request may go to another replica.
func mayRepeat(q *request, err error, attempts int) bool {
	var taken *takenError
	var host *upstream.HostError
	var dial *upstream.DialError
	var timeout net.Error
	died := errors.As(err, &taken) && !errors.As(err, &host) // no request ends a host
	switch {
	case q.pace.why() != notEnded || died:
		return false
	case errors.As(err, &dial): // nothing was sent, or it may be repeated
		return attempts < maxConnects
	case errors.As(err, &timeout) && timeout.Timeout():
		return false // the replica may still be working on it
	}
	return attempts < maxAttempts && q.repeats && unread(err)
}

// idempotent methods may be repeated (RFC 9110, 9.2.2).
func idempotent(method string) bool {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodPut, http.MethodDelete:
		return true
	}
	return false
}
