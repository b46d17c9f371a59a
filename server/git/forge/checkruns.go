package forge

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
)

// ErrChecksDenied means that a token can read neither the check runs of GitHub nor the jobs of GitHub Actions.
var ErrChecksDenied = errors.New("the token cannot read CI checks")

// workflowRun is a run of GitHub Actions. Each has a check suite of its own.
type workflowRun struct {
	ID       int64
	Workflow int64 `json:"workflow_id"`
	Suite    int64 `json:"check_suite_id"`
}

// checkRuns returns the check runs of a commit on GitHub, without those of names that their workflow has repeated.
func (c *Client) checkRuns(ctx context.Context, commit string, names []string) ([]check, error) {
	checks, err := list(ctx, c, "/commits/"+url.PathEscape(commit)+"/check-runs?filter=latest&", checkPage.items)
	if Refused(err) { // fine-grained tokens have no permission for the Checks API
		if checks, err = c.jobs(ctx, commit); Refused(err) {
			err = fmt.Errorf("%w: %w", ErrChecksDenied, err)
		}
		return checks, err
	}
	disagree := slices.ContainsFunc(checks, func(a check) bool {
		return slices.Contains(names, a.Name) && slices.ContainsFunc(checks, func(b check) bool {
			return a.Name == b.Name && a.Suite != b.Suite && a.state() != b.state()
		})
	})
	if !disagree {
		return checks, err
	}
	runs, err := c.workflowRuns(ctx, commit)
	if Refused(err) { // they may belong to different workflows, so all count
		return checks, nil
	}
	return newest(checks, runs), err
}

func (c *Client) workflowRuns(ctx context.Context, commit string) ([]workflowRun, error) {
	type page struct {
		Runs []workflowRun `json:"workflow_runs"`
	}
	return list(ctx, c, "/actions/runs?head_sha="+url.QueryEscape(commit)+"&", func(p page) []workflowRun { return p.Runs })
}

// jobs returns the newest jobs of GitHub Actions for a commit. They have the names and states of their check runs.
func (c *Client) jobs(ctx context.Context, commit string) (all []check, _ error) {
	runs, err := c.workflowRuns(ctx, commit)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		jobs, err := list(ctx, c, fmt.Sprintf("/actions/runs/%d/jobs?filter=latest&", run.ID), checkPage.items)
		if err != nil {
			return nil, err
		}
		for _, job := range jobs {
			job.Suite.ID = run.Suite
			all = append(all, job)
		}
	}
	return newest(all, runs), nil
}

// newest omits the checks that a later run of the same workflow has too, as after a fast-forward merge.
func newest(checks []check, runs []workflowRun) []check {
	workflows := map[int64]int64{} // by suite
	for _, run := range runs {
		workflows[run.Suite] = run.Workflow
	}
	return slices.DeleteFunc(slices.Clone(checks), func(old check) bool {
		workflow := workflows[old.Suite.ID]
		return workflow != 0 && slices.ContainsFunc(checks, func(c check) bool {
			return c.ID > old.ID && c.Name == old.Name && c.Suite != old.Suite && workflows[c.Suite.ID] == workflow
		})
	})
}
