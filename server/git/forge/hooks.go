package forge

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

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
