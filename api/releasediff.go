package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
)

// MaxListedCommits limits each list of a CommitDiff.
const MaxListedCommits = 100

// ReleaseDiff is what changes from one release of an app to another. It never has the value of a variable.
type ReleaseDiff struct {
	App  cluster.AppName        `json:"app"`
	From cluster.ReleaseVersion `json:"from"`
	To   cluster.ReleaseVersion `json:"to"`
	// Commits is nil if both releases have the same code.
	Commits *CommitDiff  `json:"commits,omitempty"`
	Changes []PlanChange `json:"changes,omitempty"`
}

// CommitDiff lists the commits that only one of two releases has, newest first. If their histories have diverged, both
// lists have entries.
type CommitDiff struct {
	Added   CommitList `json:"added,omitzero"`
	Removed CommitList `json:"removed,omitzero"`
	// Incomplete is set if the Git history is not available. The lists then have only the commits that were released.
	Incomplete string `json:"incomplete,omitempty" doc:"Why the lists may lack commits"`
}

// CommitList has up to MaxListedCommits commits, and the number of older ones that are left out.
type CommitList struct {
	Commits []Commit `json:"commits,omitempty"`
	More    int      `json:"more,omitempty"`
}

// Total returns the number of commits, including those that are left out.
func (l CommitList) Total() int { return len(l.Commits) + l.More }

// Commit is a Git commit. Subject and Author are "" if they are unknown.
type Commit struct {
	Hash    string `json:"hash"`
	Subject string `json:"subject,omitempty"`
	Author  string `json:"author,omitempty"`
}

// Text returns what a list shows after the hash.
func (c Commit) Text() string {
	if c.Author == "" {
		return c.Subject
	}
	return fmt.Sprintf("%s (%s)", c.Subject, c.Author)
}

// Caveat explains Incomplete, which must be set.
func (d *CommitDiff) Caveat() string {
	if d.Added.Total()+d.Removed.Total() == 0 {
		return "the commits are unknown, because " + d.Incomplete
	}
	return "only released commits are listed, because " + d.Incomplete
}

// Newest returns at most n commits of l, and a text such as "and 3 older commits" if there are more.
func (l CommitList) Newest(n int) (commits []Commit, rest string) {
	commits = l.Commits[:min(n, len(l.Commits))]
	if more := l.Total() - len(commits); more > 0 {
		rest = "and " + format.Count(more, "older commit")
	}
	return commits, rest
}

// CleanCommitInfo shortens a commit's subject and author to one printable line of at most 200 characters each.
func CleanCommitInfo(subject, author string) *cluster.CommitInfo {
	line := func(text string) string {
		return strings.TrimSpace(fmt.Sprintf("%.200s", format.OneLine(strings.TrimSpace(strings.ToValidUTF8(text, "")))))
	}
	return &cluster.CommitInfo{Subject: line(subject), Author: line(author)}
}

// NewCommitOf describes the commit of all[i] if that release has brought it, and returns nil otherwise. all has the newest
// release first.
func NewCommitOf(all []cluster.Release, i int) *cluster.CommitInfo {
	r := all[i]
	earlier := all[i+1:]
	differs := len(earlier) > 0
	// A failed release has not brought its commit, so a retry does.
	if j := slices.IndexFunc(earlier, func(e cluster.Release) bool { return e.State != cluster.ReleaseFailed }); j >= 0 {
		differs = earlier[j].State == cluster.ReleaseSucceeded && earlier[j].Commit != r.Commit
	}
	if differs || r.Version == 1 || r.RollbackOf != 0 || strings.Contains(r.Description, fmt.Sprintf("%.7s", r.Commit)) {
		return r.CommitInfo
	}
	return nil
}

type releaseDiffInput struct {
	App  cluster.AppName        `path:"app" doc:"The app's name"`
	From cluster.ReleaseVersion `query:"from" minimum:"0" doc:"The release to start from; by default the one that to replaced"`
	To   cluster.ReleaseVersion `query:"to" minimum:"0" doc:"The release to compare it with; by default the current one"`
}

var diffReleasesRoute = rest.Declare[releaseDiffInput, *ReleaseDiff]("GET /v1/apps/{app}/release-diff", "diff-releases",
	"Compare two releases", rest.AgentsRead(rest.OnApp(cluster.RoleViewer)))

func (c *Client) DiffReleases(ctx context.Context, app cluster.AppName, from, to cluster.ReleaseVersion) (*ReleaseDiff, error) {
	return diffReleasesRoute.Call(ctx, c.rest, releaseDiffInput{app, from, to})
}
