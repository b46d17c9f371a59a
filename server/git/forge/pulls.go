package forge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paas/cluster"
)

// PullRequest is an open pull request or merge request. Anyone who can open one controls Title, Author and Branch.
type PullRequest struct {
	Number                                         int
	Title, Author, URL, Branch, Commit, BaseBranch string
	// Ref is the ref of the base repository that points to Commit.
	Ref string
	// AuthorID is the forge's number for Author. Bot is set if the list of pull requests shows that Author is a bot.
	AuthorID int64
	Bot      bool
}

// PullRequests returns all open pull requests by number, or an error.
func (c *Client) PullRequests(ctx context.Context) ([]PullRequest, error) {
	read := c.pulls
	if c.kind == cluster.ForgeGitLab {
		read = c.mergeRequests
	}
	all, err := read(ctx)
	if err == nil && len(all) >= pageSize {
		// A request that closes between two pages shifts another one out of the list, which would then seem closed.
		var again []PullRequest
		again, err = read(ctx)
		all = append(all, again...)
	}
	if err != nil {
		return nil, fmt.Errorf("list pull requests: %w", err)
	}
	byNumber := map[int]PullRequest{}
	for _, pr := range all {
		if pr.Number <= 0 {
			return nil, errors.New("list pull requests: one has no number")
		}
		byNumber[pr.Number] = pr
	}
	return slices.SortedFunc(maps.Values(byNumber), func(a, b PullRequest) int { return a.Number - b.Number }), nil
}

// pull is a pull request of GitHub or Gitea.
type pull struct {
	Number int
	Title  string
	URL    string `json:"html_url"`
	User   struct {
		ID          int64 // negative for the system users of Gitea, such as that of its Actions
		Login, Type string
	}
	Head, Base struct{ Ref, SHA string }
}

func (c *Client) pulls(ctx context.Context) (all []PullRequest, err error) {
	found, err := list(ctx, c, "/pulls?state=open&", array[pull])
	for _, p := range found {
		all = append(all, PullRequest{Number: p.Number, Title: p.Title, Author: p.User.Login, URL: p.URL, Branch: p.Head.Ref,
			Commit: p.Head.SHA, BaseBranch: p.Base.Ref, Ref: fmt.Sprintf("refs/pull/%d/head", p.Number),
			AuthorID: p.User.ID, Bot: p.User.Type == "Bot" || p.User.ID < 0})
	}
	return all, err
}

type mergeRequest struct {
	IID        int
	Title, SHA string
	URL        string `json:"web_url"`
	Source     string `json:"source_branch"`
	Target     string `json:"target_branch"`
	Author     struct {
		ID       int64
		Username string
	}
}

func (c *Client) mergeRequests(ctx context.Context) (all []PullRequest, err error) {
	found, err := list(ctx, c, "/merge_requests?state=opened&", array[mergeRequest])
	if err == nil { // a request is locked during a merge, which can fail
		var locked []mergeRequest
		locked, err = list(ctx, c, "/merge_requests?state=locked&", array[mergeRequest])
		found = append(found, locked...)
	}
	for _, m := range found {
		all = append(all, PullRequest{Number: m.IID, Title: m.Title, Author: m.Author.Username, URL: m.URL, Branch: m.Source,
			Commit: m.SHA, BaseBranch: m.Target, Ref: fmt.Sprintf("refs/merge-requests/%d/head", m.IID), AuthorID: m.Author.ID})
	}
	return all, err
}
