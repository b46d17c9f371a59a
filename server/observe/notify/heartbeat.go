package notify

import (
	"context"
	"net/http"
	"strings"
)

// heartbeat uses GET, because some monitors accept nothing else. The path identifies the monitor, and is secret.
func (s *Sender) heartbeat(ctx context.Context, a Access) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.URL, nil)
	if err != nil {
		return "", errBadURL
	}
	return s.do(req, a, strings.Trim(req.URL.Path, "/"), req.URL.RawQuery)
}
