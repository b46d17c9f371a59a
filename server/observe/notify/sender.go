package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paas/cluster"
	"paas/server/control/outgoing"
)

// Sender sends notifications. It is safe for concurrent use and keeps no idle connections.
type Sender struct{ guard outgoing.Guard }

// dialTimeout limits connecting to a target.
const dialTimeout = 5 * time.Second

// NewSender returns a Sender that connects only to addresses that g allows.
func NewSender(g outgoing.Guard) *Sender { return &Sender{guard: g} }

// Send sends one notification and returns a summary of the response. Its errors contain no secrets.
func (s *Sender) Send(ctx context.Context, kind cluster.TargetKind, a Access, l Notification) (answer string, err error) {
	switch kind {
	case cluster.TargetEmail:
		return s.mail(ctx, a, l)
	case cluster.TargetSlack:
		return s.post(ctx, a, l.At, l.slackMessage())
	case cluster.TargetTeams:
		return s.post(ctx, a, l.At, l.teamsMessage())
	case cluster.TargetAlertmanager:
		a.URL = strings.TrimSuffix(a.URL, "/") + "/api/v2/alerts"
		return s.post(ctx, a, l.At, l.alertmanagerAlerts())
	}
	return s.post(ctx, a, l.At, l.webhookBody())
}

// statusError is a response other than 2xx.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return "it responded with " + e.text }

// MayBeTooLarge reports whether a notification with fewer alerts may succeed after err. Some chats respond to a long
// message with 400 instead of 413.
func MayBeTooLarge(err error) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && (e.status == http.StatusBadRequest || e.status == http.StatusRequestEntityTooLarge)
}

func (s *Sender) post(ctx context.Context, a Access, at time.Time, content any) (string, error) {
	body, err := json.Marshal(content)
	if err != nil {
		return "", fmt.Errorf("encode alerts: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, a.URL, bytes.NewReader(body))
	if err != nil {
		return "", errors.New("its URL is not valid")
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "paas")
	outgoing.Sign(req.Header, a.Key, at, body)
	transport := s.guard.Transport(&http.Transport{TLSClientConfig: a.tlsConfig(), DisableKeepAlives: true,
		ForceAttemptHTTP2: true}, dialTimeout)
	client := &http.Client{Transport: transport,
		// Notifications go only to the configured address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(req)
	if err != nil {
		if in, ok := errors.AsType[*url.Error](err); ok {
			err = in.Err // without the URL, which may be the secret
		}
		return "", outgoing.Explain(err)
	}
	defer resp.Body.Close()
	said, _ := io.ReadAll(io.LimitReader(resp.Body, 200)) // only the status decides success
	answer := strings.TrimSpace(resp.Status + " " + outgoing.Excerpt(string(said)))
	if resp.StatusCode/100 != 2 {
		return "", &statusError{resp.StatusCode, answer}
	}
	return answer, nil
}
