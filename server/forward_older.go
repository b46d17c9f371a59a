package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"paas/api/rest"
	"paas/cluster"
)

// maxProblemBytes bounds the error response that a follower reads.
const maxProblemBytes = 64 << 10

// explainOlderLeader names the server to upgrade in a response of leader, if that is older than this server and does
// not know the request's route or method. Other responses stay as they are.
func explainOlderLeader(resp *http.Response, leader *cluster.Node) error {
	unknown := resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusMethodNotAllowed
	if !unknown || leader.FeatureLevel >= cluster.FeatureLevel || resp.ContentLength <= 0 || resp.ContentLength > maxProblemBytes {
		return nil
	}
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // it was only read
	if err != nil {
		return fmt.Errorf("read the leader's response: %w", err)
	}
	var p rest.Problem
	if json.Unmarshal(body, &p) == nil && (p.Code == "route" || p.Code == "method") {
		p.Reason = fmt.Sprintf("the leader, server %s, runs version %s, which does not support it", leader.Name, leader.Version)
		p.Hint, p.Fixes = "upgrade "+leader.Name+", then try again", nil
		if body, err = json.Marshal(p); err != nil {
			return fmt.Errorf("encode the leader's response: %w", err)
		}
	}
	resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	resp.Header.Set("Content-Length", fmt.Sprint(len(body)))
	return nil
}
