package reviews

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"paas/cluster"
	"paas/server/git/forge"
)

// authorship is a commit that a user of a source's forge has proposed.
type authorship struct{ source, author, commit string }

// verdict is the forge's response to the question for an author's access.
type verdict struct {
	access forge.Access
	err    error
}

// verifyAuthors withdraws the trust from the heads of pull requests whose authors are not known to have write access.
// Otherwise anyone could choose which abandoned branch runs next to the app's variables and data.
func (m *Manager) verifyAuthors(
	ctx context.Context, p *parent, repo Repository, pulls []forge.PullRequest, heads map[cluster.ReviewID]cluster.ReviewHead,
) {
	verdicts := map[string]verdict{}
	for _, pr := range pulls {
		id, key := cluster.PullRequestReview(pr.Number), authorship{p.Source.ID, pr.Author, pr.Commit}
		head := heads[id]
		if !head.Trusted || m.recentlyVerified(key) {
			continue
		}
		v, asked := verdicts[pr.Author]
		if !asked {
			v.access, v.err = repo.AuthorAccess(ctx, pr)
			verdicts[pr.Author] = v
		}
		switch old := p.Reviews.Find(id); {
		case v.access == forge.AccessWrite:
			m.recordVerified(key)
		case v.temporary() && old != nil && old.Head.Trusted && old.Head.Commit == pr.Commit: // an outage changes nothing
		default:
			head.Trusted = false
			if m.Store.State().Supports(cluster.LevelReviewAuthors) {
				head.Unverified = v.reason()
			}
			heads[id] = head
		}
	}
}

// recentlyVerified saves requests, which forges limit: a source without a webhook is read far more often than
// readInterval.
func (m *Manager) recentlyVerified(key authorship) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.verified[key]) < readInterval
}

func (m *Manager) recordVerified(key authorship) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.verified, func(_ authorship, at time.Time) bool { return time.Since(at) >= readInterval })
	m.verified[key] = time.Now()
}

func (v verdict) temporary() bool {
	return v.err != nil && !forge.Refused(v.err) && !errors.Is(v.err, forge.ErrNoToken)
}

// reason explains why an author is not trusted. It does not quote errors, because it is stored and posted as a status.
func (v verdict) reason() string {
	const unknown = "its author's access is unknown: "
	switch refusal, _ := errors.AsType[*forge.Error](v.err); {
	case v.access == forge.AccessBot:
		return "its author is a bot"
	case v.err == nil:
		return "its author has no write access to the repository"
	case v.temporary():
		return unknown + "the request to the forge failed, and will be repeated"
	case refusal != nil:
		return unknown + fmt.Sprintf("the source's token may not read permissions (HTTP %d)", refusal.Status)
	}
	return unknown + "the source has no token"
}

// approvalReason explains why a commit needs an approval.
func approvalReason(st *cluster.State, head cluster.ReviewHead) string {
	const foreign = "its commit is not in a branch of the app's repository"
	switch {
	case head.Unverified != "":
		return head.Unverified
	case !st.Supports(cluster.LevelReviewAuthors):
		return foreign + ", or its author is not known to have write access"
	}
	return foreign
}
