package forge

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
)

// State is the state of a commit status or CI check.
type State string

// The states have the names of GitHub and Gitea.
const (
	Pending State = "pending"
	Success State = "success"
	Failure State = "failure"
)

// Status is a commit status. A later one replaces an earlier one with the same Context.
type Status struct {
	Context          string
	State            State
	Description, URL string
}

// At returns s with a link to an app's URL. A private host name is no URL, so it goes into the description instead.
func (s Status) At(address string) Status {
	if strings.Contains(address, "://") {
		s.URL = address
	} else if address != "" {
		s.Description += " at the private host " + address
	}
	return s
}

// PostStatus sets a status of a commit. It cuts the description to GitHub's limit of 140 characters.
func (c *Client) PostStatus(ctx context.Context, commit string, s Status) error {
	body := map[string]string{"state": string(s.State), "context": s.Context, "description": fmt.Sprintf("%.140s", s.Description)}
	if s.URL != "" {
		body["target_url"] = s.URL
	}
	if c.kind == cluster.ForgeGitLab && s.State == Failure {
		body["state"] = "failed"
	}
	_, err := c.do(ctx, http.MethodPost, "/statuses/"+url.PathEscape(commit), body, nil)
	if err == nil || HasStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), "Cannot transition status") {
		return nil // GitLab refuses a state that the status already has
	}
	return fmt.Errorf("post commit status: %w", err)
}

// check is a commit status of any forge, or a check run of GitHub.
type check struct {
	ID                        int64
	Context, Name             string
	State, Status, Conclusion string
	Suite                     struct{ ID int64 } `json:"check_suite"`
}

func (c check) state() State {
	switch cmp.Or(c.Conclusion, c.State, c.Status) {
	case "success", "neutral":
		return Success
	case "skipped": // as when an earlier job has failed
		return Failure
	case "failure", "failed", "error", "warning", "cancelled", "canceled", "timed_out", "action_required", "stale":
		return Failure
	}
	return Pending
}

// Checks returns the states of the named CI checks of a commit. It omits those that have not started.
func (c *Client) Checks(ctx context.Context, commit string, names []string) (map[string]State, error) {
	found, err := c.statuses(ctx, url.PathEscape(commit))
	if err != nil {
		return nil, fmt.Errorf("list commit statuses: %w", err)
	}
	states := map[string]State{}
	slices.SortStableFunc(found, func(a, b check) int { return cmp.Compare(a.ID, b.ID) })
	for _, s := range found {
		if name := cmp.Or(s.Context, s.Name); slices.Contains(names, name) {
			states[name] = s.state()
		}
	}
	if c.kind != cluster.ForgeGitHub {
		return states, nil
	}
	runs, err := c.checkRuns(ctx, commit, names)
	missing := slices.ContainsFunc(names, func(name string) bool { return states[name] == "" })
	if err != nil && (missing || !Refused(err)) { // a token may have access to statuses only
		return nil, fmt.Errorf("list check runs: %w", err)
	}
	order := []State{"", Success, Pending, Failure}
	for _, run := range runs { // several workflows may have a job of one name, and all must pass
		if slices.Contains(names, run.Name) && slices.Index(order, run.state()) > slices.Index(order, states[run.Name]) {
			states[run.Name] = run.state()
		}
	}
	return states, nil
}

type checkPage struct {
	Statuses, Jobs []check
	Runs           []check `json:"check_runs"`
}

func (p checkPage) items() []check { return slices.Concat(p.Statuses, p.Jobs, p.Runs) }

func (c *Client) statuses(ctx context.Context, commit string) ([]check, error) {
	if c.kind == cluster.ForgeGitLab {
		return list(ctx, c, "/repository/commits/"+commit+"/statuses?", array[check])
	}
	return list(ctx, c, "/commits/"+commit+"/status?", checkPage.items)
}
