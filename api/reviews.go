package api

import (
	"context"
	"net/http"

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

type reviewSettingsInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body cluster.ReviewSettings
}

type reviewInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body ReviewRef
}

type reviewApprovalInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body ReviewApproval
}

func addReviewRoutes(t *rest.Table, s ReviewService) {
	const path = "/v1/apps/{app}/reviews"
	develop := rest.OnApp(cluster.RoleDeveloper)
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: path, Name: "list-reviews",
		Summary: "List review apps and their settings", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) (*ReviewList, error) {
		return s.Reviews(ctx, in.App)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: path, Name: "set-reviews",
		Summary: "Turn on review apps, or change their settings", Rule: develop,
	}, func(ctx context.Context, in *reviewSettingsInput) (*ReviewList, error) {
		return s.SetReviews(ctx, in.App, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: path, Name: "remove-reviews",
		Summary: "Turn off and destroy review apps", Rule: develop,
	}, func(ctx context.Context, in *inApp) error { return s.RemoveReviews(ctx, in.App) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: path + "/deploy", Name: "deploy-review",
		Summary: "Deploy a review app", Rule: develop,
	}, func(ctx context.Context, in *reviewInput) (*ReviewInfo, error) {
		return s.DeployReview(ctx, in.App, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: path + "/approve", Name: "approve-review",
		Summary: "Approve a commit of a pull request", Rule: develop,
	}, func(ctx context.Context, in *reviewApprovalInput) (*ReviewInfo, error) {
		return s.ApproveReview(ctx, in.App, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPost, Path: path + "/destroy", Name: "destroy-review",
		Summary: "Destroy a review app", Rule: develop,
	}, func(ctx context.Context, in *reviewInput) error { return s.DestroyReview(ctx, in.App, in.Body) })
}

func (c *Client) Reviews(ctx context.Context, app cluster.AppName) (*ReviewList, error) {
	return rest.Call[*ReviewList](ctx, c.rest, rest.Request{Path: appPath(app, "reviews")})
}

func (c *Client) SetReviews(ctx context.Context, app cluster.AppName, in cluster.ReviewSettings) (*ReviewList, error) {
	return rest.Call[*ReviewList](ctx, c.rest, rest.Request{
		Method: http.MethodPut, Path: appPath(app, "reviews"), Body: in,
	})
}

func (c *Client) RemoveReviews(ctx context.Context, app cluster.AppName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: appPath(app, "reviews")})
}

func (c *Client) DeployReview(ctx context.Context, app cluster.AppName, in ReviewRef) (*ReviewInfo, error) {
	return rest.Call[*ReviewInfo](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "reviews", "deploy"), Body: in,
	})
}

func (c *Client) ApproveReview(ctx context.Context, app cluster.AppName, in ReviewApproval) (*ReviewInfo, error) {
	return rest.Call[*ReviewInfo](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "reviews", "approve"), Body: in,
	})
}

func (c *Client) DestroyReview(ctx context.Context, app cluster.AppName, in ReviewRef) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "reviews", "destroy"), Body: in})
}
