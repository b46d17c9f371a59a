package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paas/cluster"
	"paas/server/outgoing"
)

// Sender sends notifications. It is safe for concurrent use and keeps no idle connections.
type Sender struct {
	client *http.Client
	tls    *tls.Config
	dialer *net.Dialer
}

// dialTimeout limits connecting to a target.
const dialTimeout = 5 * time.Second

// NewSender returns a Sender that connects only to addresses that g allows. It verifies servers with config, or with
// the system's root CAs if config is nil.
func NewSender(config *tls.Config, g outgoing.Guard) *Sender {
	if config == nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return &Sender{tls: config, dialer: g.Dialer(dialTimeout), client: &http.Client{
		Transport: g.Transport(&http.Transport{TLSClientConfig: config, DisableKeepAlives: true,
			ForceAttemptHTTP2: true}, dialTimeout),
		// Notifications go only to the configured address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Send sends one notification and returns a summary of the response. Its errors contain no secrets.
func (s *Sender) Send(ctx context.Context, kind cluster.TargetKind, a Access, l Notification) (answer string, err error) {
	switch kind {
	case cluster.TargetEmail:
		return s.mail(ctx, a, l)
	case cluster.TargetSlack:
		return s.post(ctx, a.URL, "", l.At, map[string]string{"text": slackText(&l)})
	case cluster.TargetAlertmanager:
		return s.post(ctx, strings.TrimSuffix(a.URL, "/")+"/api/v2/alerts", "", l.At, l.alertmanagerAlerts())
	}
	return s.post(ctx, a.URL, a.Key, l.At, l.webhookBody())
}

// slackText escapes the text, so that Slack does not read a summary as a link or a channel mention.
func slackText(l *Notification) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(l.text())
}

func (s *Sender) post(ctx context.Context, address, key string, at time.Time, content any) (string, error) {
	body, err := json.Marshal(content)
	if err != nil {
		return "", fmt.Errorf("encode alerts: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return "", errors.New("its URL is not valid")
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "paas")
	outgoing.Sign(req.Header, key, at, body)
	resp, err := s.client.Do(req)
	if err != nil {
		var in *url.Error
		if errors.As(err, &in) {
			err = in.Err // without the URL, which may be the secret
		}
		return "", err
	}
	defer resp.Body.Close()
	said, _ := io.ReadAll(io.LimitReader(resp.Body, 200)) // only the status decides success
	answer := strings.TrimSpace(resp.Status + " " + outgoing.Excerpt(string(said)))
	if resp.StatusCode/100 != 2 {
		return "", fmt.Errorf("it responded with %s", answer)
	}
	return answer, nil
}
