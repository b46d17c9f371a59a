package reviews

import (
	"cmp"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/forge"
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

// describe returns the state of each review of an app, without URLs. A review that is deploying has to be deployed.
// The oldest reviews get the free places.
func describe(st *cluster.State, app *cluster.App, now time.Time) []api.ReviewInfo {
	all := []api.ReviewInfo{}
	if app.Reviews == nil {
		return all
	}
	apps := map[cluster.ReviewID]cluster.AppName{}
	for _, child := range st.Children(app.Name) {
		if child.IsReview() && !child.Destroying {
			apps[child.Child.Review] = child.Name
		}
	}
	limit := cmp.Or(app.Reviews.Max, cluster.DefaultMaxReviews)
	places, names := limit-len(apps), cluster.MaxReviewApps
	if st.ReviewsNeedCertificates() {
		names = st.ReviewNamesLeft(now)
	}
	for _, r := range app.Reviews.Open {
		info := api.ReviewInfo{Review: r, App: apps[r.ID], State: api.ReviewDeploying}
		switch {
		case r.Head.Commit == "":
			info.State, info.Reason = api.ReviewQueued, "the repository has not been read yet"
		case !r.Outdated():
			info.State, info.Reason = resultState(r.Result, info.App)
		case !r.Allowed():
			info.State, info.Reason = api.ReviewUnapproved, approvalReason(st, r.Head)
		case info.App != "":
		case places <= 0:
			info.State, info.Reason = api.ReviewQueued, fmt.Sprintf("the app is at its limit of %s", format.Count(limit, "review app"))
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

func resultState(r cluster.ReviewResult, app cluster.AppName) (api.ReviewState, string) {
	switch {
	case r.Failure != "":
		return api.ReviewFailed, r.Failure
	case r.Skipped:
		return api.ReviewSkipped, "it changes none of the app's watched files"
	case app == "":
		return api.ReviewRemoved, "its app has expired or was destroyed"
	}
	return api.ReviewLive, ""
}

// expired reports whether a review has an app that was not deployed for cluster.ReviewLifetime.
func expired(r api.ReviewInfo, now time.Time) bool {
	return r.App != "" && r.State != api.ReviewDeploying && !r.Result.At.IsZero() && now.Sub(r.Result.At) >= cluster.ReviewLifetime
}

// statusOf returns the commit status for a review, and false if its earlier status should stay. Statuses can be
// public, so they do not quote errors. dashboard is the dashboard's URL.
func statusOf(parent cluster.AppName, r api.ReviewInfo, dashboard string) (forge.Status, bool) {
	s := forge.Status{Context: "paas/" + string(parent) + "/review", State: forge.Pending}
	if r.App != "" {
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
		s = s.At(r.URL)
	case api.ReviewSkipped:
		s.State, s.Description = forge.Success, "No watched file has changed"
	case api.ReviewFailed:
		s.State, s.Description = forge.Failure, "The review app failed to build, pass its tests or start"
	}
	return s, r.Head.Commit != "" && r.State != api.ReviewRemoved
}
