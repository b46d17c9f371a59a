package auth

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
)

// loginTicket is the state that a browser carries between login steps, which different servers may handle. It is
// encrypted, so browsers can neither read nor change it.
type loginTicket struct {
	Until   time.Time       `json:"until"`
	Content json.RawMessage `json:"content"`
}

// issue returns an encrypted ticket that is valid for one purpose until the given time.
func (s *tokenService) issue(purpose string, content any, until time.Time) (cluster.Redacted, error) {
	raw, err := json.Marshal(content)
	if err != nil {
		return "", fmt.Errorf("write ticket for %s: %w", purpose, err)
	}
	plain, err := json.Marshal(loginTicket{until, raw})
	if err != nil {
		return "", fmt.Errorf("write ticket for %s: %w", purpose, err)
	}
	sealed, err := s.Sealer.Seal(plain, "ticket/"+purpose)
	if err != nil {
		return "", err
	}
	return cluster.Redacted(base64.RawURLEncoding.EncodeToString(sealed.Box)), nil
}

// redeem decodes a ticket into content. The error has the code api.CodeTicket if the ticket is invalid, expired or for
// another purpose.
func (s *tokenService) redeem(purpose string, text cluster.Redacted, content any) error {
	void := cluster.Errorf(cluster.KindUnauthenticated, api.CodeTicket, "this step has expired").
		Because("the previous step is no longer valid").
		WithHint("start again")
	box, err := base64.RawURLEncoding.DecodeString(text.Reveal())
	if err != nil {
		return void
	}
	plain, err := s.Sealer.Open(cluster.Secret{Key: s.Sealer.KeyID(), Box: box}, "ticket/"+purpose)
	if err != nil {
		return void
	}
	var t loginTicket
	if err := json.Unmarshal(plain, &t); err != nil {
		return fmt.Errorf("read ticket for %s: %w", purpose, err)
	}
	if time.Now().After(t.Until) {
		return void
	}
	if err := json.Unmarshal(t.Content, content); err != nil {
		return fmt.Errorf("read ticket for %s: %w", purpose, err)
	}
	return nil
}
