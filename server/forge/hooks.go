package forge

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"paas/cluster"
)

// CreateHook adds a webhook for pushes, pull requests and CI results, and returns its ID.
func (c *Client) CreateHook(ctx context.Context, url string, secret cluster.Redacted) (int64, error) {
	body := map[string]any{"active": true, "config": map[string]string{"url": url, "content_type": "json", "secret": secret.Reveal()}}
	switch c.kind {
	case cluster.ForgeGitHub:
		body["name"], body["events"] = "web", []string{"push", "pull_request", "status", "check_run"}
	case cluster.ForgeGitea:
		body["type"], body["events"] = "gitea", []string{"push", "delete", "pull_request", "pull_request_sync", "status"}
	default:
		body = map[string]any{"url": url, "token": secret.Reveal(), "enable_ssl_verification": true,
			"push_events": true, "merge_requests_events": true, "pipeline_events": true, "job_events": true}
	}
	var hook struct{ ID int64 }
	if _, err := c.do(ctx, http.MethodPost, "/hooks", body, &hook); err != nil {
		return 0, fmt.Errorf("create webhook: %w", err)
	}
	return hook.ID, nil
}

// HasHook reports whether a webhook exists.
func (c *Client) HasHook(ctx context.Context, id int64) (bool, error) {
	_, err := c.do(ctx, http.MethodGet, "/hooks/"+strconv.FormatInt(id, 10), nil, nil)
	if HasStatus(err, http.StatusNotFound) {
		return false, nil
	}
	return err == nil, err
}

// DeleteHook removes a webhook. One that does not exist is no error.
func (c *Client) DeleteHook(ctx context.Context, id int64) error {
	_, err := c.do(ctx, http.MethodDelete, "/hooks/"+strconv.FormatInt(id, 10), nil, nil)
	if err != nil && !HasStatus(err, http.StatusNotFound) {
		return fmt.Errorf("delete webhook: %w", err)
	}
	return nil
}

// The errors of Verify.
var (
	ErrUnsigned  = errors.New("the delivery has no X-Hub-Signature-256, X-Gitea-Signature or X-Gitlab-Token header")
	ErrSignature = errors.New("the delivery's signature does not match the webhook's secret")
)

// Verify checks that a webhook delivery was sent with secret. It streams the body, and does not parse it. Errors other
// than ErrUnsigned and ErrSignature come from body.
func Verify(header http.Header, body io.Reader, secret cluster.Redacted) error {
	key := []byte(secret.Reveal())
	signature := strings.TrimPrefix(header.Get("X-Hub-Signature-256"), "sha256=")
	for _, name := range []string{"X-Gitea-Signature", "X-Forgejo-Signature"} {
		if signature == "" {
			signature = header.Get(name)
		}
	}
	token := header.Get("X-Gitlab-Token")
	if signature == "" && token == "" {
		return ErrUnsigned
	}
	mac := hmac.New(sha256.New, key)
	if _, err := io.Copy(mac, body); err != nil {
		return err
	}
	sum, err := hex.DecodeString(signature)
	if len(key) > 0 && (err == nil && hmac.Equal(sum, mac.Sum(nil)) || hmac.Equal([]byte(token), key)) {
		return nil
	}
	return ErrSignature
}
