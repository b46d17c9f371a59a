package reviews

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge"
)

func (b *bed) AuthorAccess(context.Context, forge.PullRequest) (forge.Access, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.asked++
	return b.access.access, b.access.err
}

func (b *bed) timesAsked() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.asked
}

func (b *bed) approve(commit string) {
	b.t.Helper()
	if _, err := b.ApproveReview(b.t.Context(), "shop", api.ReviewApproval{ID: "1", Commit: hash(commit)}); err != nil {
		b.t.Fatal(err)
	}
	b.pass(2 * buildTime)
}

func TestABranchNeedsAnAuthorWithWriteAccessOrAnApproval(t *testing.T) {
	for reason, v := range map[string]verdict{
		"has no write access":                 {access: forge.AccessRead},
		"is a bot":                            {access: forge.AccessBot},
		"has no token":                        {err: forge.ErrNoToken},
		"may not read permissions (HTTP 403)": {err: &forge.Error{Status: 403}},
		"will be repeated":                    {err: &forge.Error{Status: 502}},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newBed(t, cluster.ReviewSettings{Inherit: []string{"KEY"}})
			b.change(func() { b.access = v })
			b.push(1, "aaa", false)
			b.want("1 unapproved")
			st := b.Store.State()
			r := b.list(st, parentOf(st, cluster.Unit{App: "shop"}))[0]
			if s, _ := statusOf(cluster.Unit{App: "shop"}, r, ""); !strings.Contains(r.Reason, reason) || !strings.Contains(s.Description, reason) {
				t.Errorf("the reason is %q and the status %q, want %q", r.Reason, s.Description, reason)
			}
			b.approve("aaa")
			b.want("1 live shop-pr-1", "shop-pr-1 aaa")
			b.wantVariables("shop-pr-1", "KEY")
			b.push(1, "bbb", false)
			b.want("1 unapproved shop-pr-1")
			b.change(func() { b.access = verdict{access: forge.AccessWrite} })
			b.want("1 deploying shop-pr-1")
		})
	}
}

func TestTheApprovalOfAForkNeverGrantsVariables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{Inherit: []string{"KEY"}})
		b.change(func() { b.access.access = forge.AccessRead })
		b.push(1, "aaa", true)
		b.approve("aaa")
		b.push(1, "aaa", false)
		if _, err := b.DeployReview(t.Context(), "shop", api.ReviewRef{ID: "1"}); err != nil {
			t.Fatal(err)
		}
		b.want("1 unapproved shop-pr-1", "shop-pr-1 aaa untrusted")
		b.wantVariables("shop-pr-1")
	})
}

func TestTrustOutlastsAnOutageButNotARevocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{})
		trusted := func() bool { return b.Store.State().LookupApp("shop").Reviews.Find("1").Head.Trusted }
		b.push(1, "aaa", false)
		b.change(func() { b.access = verdict{err: &forge.Error{Status: 502}} })
		if b.timesAsked() != 1 {
			t.Errorf("the forge was asked %d times about one commit", b.timesAsked())
		}
		b.pass(readInterval + settled)
		if b.timesAsked() < 2 || !trusted() {
			t.Errorf("after %d requests during an outage, trusted is %t", b.timesAsked(), trusted())
		}
		b.change(func() { b.access = verdict{access: forge.AccessRead} })
		if trusted() {
			t.Error("the author is still trusted")
		}
	})
}

func TestTheStatusOfAPrivateReviewAppNamesItsHost(t *testing.T) {
	r := api.ReviewInfo{State: api.ReviewLive, App: "shop-pr-1", URL: "shop-pr-1.internal"}
	s, _ := statusOf(cluster.Unit{App: "shop"}, r, "https://example.com")
	if s.URL != "https://example.com/apps/shop-pr-1/deploys" || !strings.HasSuffix(s.Description, r.URL) {
		t.Errorf("got %+v", s)
	}
}
