package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// ReviewService manages the review apps of an app. Deployments run in the background; Reviews shows their progress.
type ReviewService interface {
	Reviews(ctx context.Context, app cluster.AppName) (*ReviewList, error)
	// SetReviews turns review apps on, or replaces their settings.
	SetReviews(ctx context.Context, app cluster.AppName, in cluster.ReviewSettings) (*ReviewList, error)
	// RemoveReviews turns review apps off and destroys them with their data.
	RemoveReviews(ctx context.Context, app cluster.AppName) error
	// DeployReview deploys the newest commit of a pull request again, or creates the review app of a branch.
	DeployReview(ctx context.Context, app cluster.AppName, in ReviewRef) (*ReviewInfo, error)
	// ApproveReview allows one commit of a pull request that is not trusted. It returns KindConflict unless that is the full
	// hash of the newest commit.
	ApproveReview(ctx context.Context, app cluster.AppName, in ReviewApproval) (*ReviewInfo, error)
	// DestroyReview destroys a review app with its data. A pull request gets a new one with its next commit.
	DestroyReview(ctx context.Context, app cluster.AppName, in ReviewRef) error
}

// ReviewList has the review settings and the open reviews of an app.
type ReviewList struct {
	// Settings is nil if review apps are off.
	Settings *cluster.ReviewSettings `json:"settings,omitempty"`
	Reviews  []ReviewInfo            `json:"reviews"`
	Warnings []string                `json:"warnings,omitempty"`
	// Fixes has the commands of the warnings as data.
	Fixes cluster.Fixes `json:"fixes,omitempty"`
}

// ReviewState is the status of a review app.
type ReviewState string

// The states of a review.
const (
	ReviewUnapproved ReviewState = "unapproved" // its commit is untrusted, and needs an approval
	ReviewQueued     ReviewState = "queued"     // it waits for a limit
	ReviewDeploying  ReviewState = "deploying"
	ReviewLive       ReviewState = "live"
	ReviewFailed     ReviewState = "failed"
	ReviewSkipped    ReviewState = "skipped" // it changes no watched file
	ReviewRemoved    ReviewState = "removed" // its app has expired or was destroyed
)

// ReviewInfo is a review with its state and app.
type ReviewInfo struct {
	cluster.Review
	State ReviewState `json:"state"`
	// Reason explains the state, unless it is deploying or live.
	Reason string `json:"reason,omitempty"`
	// App and URL are "" while the review has no app. URL is the private host name of an app without a route.
	App cluster.AppName `json:"app,omitempty"`
	URL string          `json:"url,omitempty"`
	// Project is the environment of a project's review. App and URL are then those of its first web service.
	Project cluster.ProjectName `json:"project,omitempty"`
}

// ReviewRef names a review.
type ReviewRef struct {
	ID cluster.ReviewID `json:"id" doc:"The number of a pull request, or branch:NAME"`
}

// ReviewApproval names the commit of a pull request to approve.
type ReviewApproval struct {
	ID     cluster.ReviewID `json:"id" doc:"The number of the pull request"`
	Commit string           `json:"commit" doc:"The full hash of its newest commit"`
}

var (
	listReviewsRoute = rest.Declare[inApp, *ReviewList]("GET /v1/apps/{app}/reviews", "list-reviews",
		"List review apps and their settings", rest.OnApp(cluster.RoleViewer))
	setReviewsRoute = rest.Declare[appBody[cluster.ReviewSettings], *ReviewList]("PUT /v1/apps/{app}/reviews",
		"set-reviews", "Turn on review apps, or change their settings", rest.OnApp(cluster.RoleDeveloper))
	removeReviewsRoute = rest.Declare[inApp, rest.NoContent]("DELETE /v1/apps/{app}/reviews", "remove-reviews",
		"Turn off and destroy review apps", rest.OnApp(cluster.RoleDeveloper))
	deployReviewRoute = rest.Declare[appBody[ReviewRef], *ReviewInfo]("POST /v1/apps/{app}/reviews/deploy",
		"deploy-review", "Deploy a review app", rest.OnApp(cluster.RoleDeveloper))
	approveReviewRoute = rest.Declare[appBody[ReviewApproval], *ReviewInfo]("POST /v1/apps/{app}/reviews/approve",
		"approve-review", "Approve a commit of a pull request", rest.OnApp(cluster.RoleDeveloper))
	destroyReviewRoute = rest.Declare[appBody[ReviewRef], rest.NoContent]("POST /v1/apps/{app}/reviews/destroy",
		"destroy-review", "Destroy a review app", rest.OnApp(cluster.RoleDeveloper))
)

func addReviewRoutes(t *rest.Table, s ReviewService) {
	rest.Handle(t, listReviewsRoute, s.Reviews)
	rest.Handle(t, setReviewsRoute, s.SetReviews)
	rest.Perform(t, removeReviewsRoute, s.RemoveReviews)
	rest.Handle(t, deployReviewRoute, s.DeployReview)
	rest.Handle(t, approveReviewRoute, s.ApproveReview)
	rest.Perform(t, destroyReviewRoute, s.DestroyReview)
}

func (c *Client) Reviews(ctx context.Context, app cluster.AppName) (*ReviewList, error) {
	return listReviewsRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) SetReviews(ctx context.Context, app cluster.AppName, in cluster.ReviewSettings) (*ReviewList, error) {
	return setReviewsRoute.Call(ctx, c.rest, appBody[cluster.ReviewSettings]{app, in})
}

func (c *Client) RemoveReviews(ctx context.Context, app cluster.AppName) error {
	return removeReviewsRoute.Send(ctx, c.rest, inApp{app})
}

func (c *Client) DeployReview(ctx context.Context, app cluster.AppName, in ReviewRef) (*ReviewInfo, error) {
	return deployReviewRoute.Call(ctx, c.rest, appBody[ReviewRef]{app, in})
}

func (c *Client) ApproveReview(ctx context.Context, app cluster.AppName, in ReviewApproval) (*ReviewInfo, error) {
	return approveReviewRoute.Call(ctx, c.rest, appBody[ReviewApproval]{app, in})
}

func (c *Client) DestroyReview(ctx context.Context, app cluster.AppName, in ReviewRef) error {
	return destroyReviewRoute.Send(ctx, c.rest, appBody[ReviewRef]{app, in})
}
