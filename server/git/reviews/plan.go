package reviews

import (
	"cmp"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/git/forge"
)

// observe compares an app's reviews with its repository. refs has the branches, and pulls all open pull requests. It
// returns the head of each open review, and the reviews that have ended. verifyAuthors has to check the trusted heads.
func observe(
	open []cluster.Review, refs map[string]string, pulls []forge.PullRequest,
) (heads map[cluster.ReviewID]cluster.ReviewHead, closed []cluster.ReviewID) {
	heads = map[cluster.ReviewID]cluster.ReviewHead{}
	for _, pr := range pulls {
		// The IDs of the repositories do not tell: on Gitea, any reader can open a request within the repository.
		heads[cluster.PullRequestReview(pr.Number)] = cluster.ReviewHead{Commit: pr.Commit, Branch: pr.Branch, Title: pr.Title,
			Author: pr.Author, URL: pr.URL, Ref: pr.Ref, Base: pr.BaseBranch,
			Trusted: pr.Commit != "" && refs[branchRef(pr.Branch)] == pr.Commit}
	}
	for _, r := range open {
		if branch, ok := r.ID.Branch(); ok && refs[branchRef(branch)] != "" {
			heads[r.ID] = cluster.ReviewHead{Commit: refs[branchRef(branch)], Branch: branch, Ref: branchRef(branch), Trusted: true}
		}
		if _, found := heads[r.ID]; !found {
			closed = append(closed, r.ID)
		}
	}
	return heads, closed
}

func branchRef(branch string) string { return "refs/heads/" + branch }

// describe returns the state of each review of an app or a project, without URLs. A review that is deploying has to be deployed.
// The oldest reviews get the free places.
func describe(st *cluster.State, p *parent, now time.Time) []api.ReviewInfo {
	all := []api.ReviewInfo{}
	if p.Reviews == nil {
		return all
	}
	apps := p.copies(st)
	limit := cmp.Or(p.Reviews.Max, cluster.DefaultMaxReviews)
	places, names := limit-len(apps), cluster.MaxReviewApps
	if st.ReviewsNeedCertificates() {
		names = st.ReviewNamesLeft(now)
	}
	for _, r := range p.Reviews.Open {
		info := api.ReviewInfo{Review: r, App: apps[r.ID].App, Project: apps[r.ID].Project, State: api.ReviewDeploying}
		switch {
		case r.Head.Commit == "":
			info.State, info.Reason = api.ReviewQueued, "the repository has not been read yet"
		case !r.Outdated():
			info.State, info.Reason = resultState(info)
		case !r.Allowed():
			info.State, info.Reason = api.ReviewUnapproved, approvalReason(st, r.Head)
		case exists(info):
		case places <= 0:
			info.State, info.Reason = api.ReviewQueued, fmt.Sprintf("%s is at its limit of %s", p.kind(), format.Count(limit, "review app"))
		case names <= 0:
			info.State, info.Reason = api.ReviewQueued, certificateLimit
		default:
			places, names = places-1, names-1
		}
		all = append(all, info)
	}
	return all
}

const certificateLimit = "review apps have used their certificates for this week"

func resultState(info api.ReviewInfo) (api.ReviewState, string) {
	switch r := info.Result; {
	case r.Failure != "":
		return api.ReviewFailed, r.Failure
	case r.Skipped:
		return api.ReviewSkipped, "it changes none of the app's watched files"
	case !exists(info):
		return api.ReviewRemoved, "its app has expired or was destroyed"
	}
	return api.ReviewLive, ""
}

// expired reports whether a review has an app that was not deployed for cluster.ReviewLifetime.
func expired(r api.ReviewInfo, now time.Time) bool {
	return exists(r) && r.State != api.ReviewDeploying && !r.Result.At.IsZero() && now.Sub(r.Result.At) >= cluster.ReviewLifetime
}

// statusOf returns the commit status for a review, and false if its earlier status should stay. Statuses can be
// public, so they do not quote errors. dashboard is the dashboard's URL.
func statusOf(u cluster.Unit, r api.ReviewInfo, dashboard string) (forge.Status, bool) {
	s := forge.Status{Context: "paas/" + u.Name() + "/review", State: forge.Pending}
	if u.Project != "" {
		s.Context, s.URL = "paas/project/"+u.Name()+"/review", dashboard+cluster.Unit{Project: cmp.Or(r.Project, u.Project)}.Page()
	} else if r.App != "" {
		s.URL = dashboard + "/apps/" + string(r.App) + "/deploys"
	}
	switch r.State {
	case api.ReviewUnapproved:
		s.Description, s.URL = "Waiting for a developer to approve this commit", ""
		if r.Head.Unverified != "" {
			s.Description = "Waiting for approval, because " + r.Head.Unverified
		}
	case api.ReviewQueued:
		s.Description = "Waiting: " + r.Reason
	case api.ReviewDeploying:
		s.Description, s.URL = "Deploying the review app", ""
	case api.ReviewLive:
		s.State, s.Description = forge.Success, "The review app is live"
		if r.URL != "" {
			s = s.At(r.URL)
		}
	case api.ReviewSkipped:
		s.State, s.Description = forge.Success, "No watched file has changed"
	case api.ReviewFailed:
		s.State, s.Description = forge.Failure, "The review app failed to build, pass its tests or start"
	}
	return s, r.Head.Commit != "" && r.State != api.ReviewRemoved
}
