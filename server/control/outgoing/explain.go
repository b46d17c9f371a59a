package outgoing

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"paas/cluster/format"
)

// maxExcerpt limits the displayed part of a remote server's response, in characters.
const maxExcerpt = 200

// Explain adds a hint to TLS verification errors and timeouts, whose own text is of little help to users.
func Explain(err error) error {
	var untrusted *tls.CertificateVerificationError
	var late net.Error
	switch {
	case errors.As(err, &untrusted):
		return fmt.Errorf("its certificate is not trusted; pass its CA with --ca FILE: %w", untrusted.Err)
	case errors.As(err, &late) && late.Timeout():
		return fmt.Errorf("it did not respond in time: %w", err)
	}
	return err
}

// Excerpt returns the beginning of a remote server's response as one line that is safe for a terminal.
func Excerpt(text string) string { return format.Excerpt(text, maxExcerpt) }
