package api

import (
	"context"

	"paas/cluster"
)

// UnitClient calls the routes that apps and projects have in common. Each method has the contract of the Client's method
// with the same name for an app, and that of its counterpart for a project.
type UnitClient struct {
	client *Client
	unit   cluster.Unit
}

// For returns the client for one app or project.
func (c *Client) For(unit cluster.Unit) UnitClient { return UnitClient{c, unit} }

func (u UnitClient) Source(ctx context.Context) (*SourceStatus, error) {
	if u.unit.Project != "" {
		return u.client.ProjectSource(ctx, u.unit.Project)
	}
	return u.client.Source(ctx, u.unit.App)
}

func (u UnitClient) SetSource(ctx context.Context, in SourceSettings) (*SourceSetup, error) {
	if u.unit.Project != "" {
		return u.client.SetProjectSource(ctx, u.unit.Project, in)
	}
	return u.client.SetSource(ctx, u.unit.App, in)
}

func (u UnitClient) UpdateSource(ctx context.Context, in SourceUpdate) (*SourceStatus, error) {
	if u.unit.Project != "" {
		return u.client.UpdateProjectSource(ctx, u.unit.Project, in)
	}
	return u.client.UpdateSource(ctx, u.unit.App, in)
}

func (u UnitClient) CheckSource(ctx context.Context) (*SourceStatus, error) {
	if u.unit.Project != "" {
		return u.client.CheckProjectSource(ctx, u.unit.Project)
	}
	return u.client.CheckSource(ctx, u.unit.App)
}

func (u UnitClient) RemoveSource(ctx context.Context) error {
	if u.unit.Project != "" {
		return u.client.RemoveProjectSource(ctx, u.unit.Project)
	}
	return u.client.RemoveSource(ctx, u.unit.App)
}

func (u UnitClient) Reviews(ctx context.Context) (*ReviewList, error) {
	if u.unit.Project != "" {
		return u.client.ProjectReviews(ctx, u.unit.Project)
	}
	return u.client.Reviews(ctx, u.unit.App)
}

func (u UnitClient) SetReviews(ctx context.Context, in cluster.ReviewSettings) (*ReviewList, error) {
	if u.unit.Project != "" {
		return u.client.SetProjectReviews(ctx, u.unit.Project, in)
	}
	return u.client.SetReviews(ctx, u.unit.App, in)
}

func (u UnitClient) RemoveReviews(ctx context.Context) error {
	if u.unit.Project != "" {
		return u.client.RemoveProjectReviews(ctx, u.unit.Project)
	}
	return u.client.RemoveReviews(ctx, u.unit.App)
}

func (u UnitClient) DeployReview(ctx context.Context, in ReviewRef) (*ReviewInfo, error) {
	if u.unit.Project != "" {
		return u.client.DeployProjectReview(ctx, u.unit.Project, in)
	}
	return u.client.DeployReview(ctx, u.unit.App, in)
}

func (u UnitClient) ApproveReview(ctx context.Context, in ReviewApproval) (*ReviewInfo, error) {
	if u.unit.Project != "" {
		return u.client.ApproveProjectReview(ctx, u.unit.Project, in)
	}
	return u.client.ApproveReview(ctx, u.unit.App, in)
}

func (u UnitClient) DestroyReview(ctx context.Context, in ReviewRef) error {
	if u.unit.Project != "" {
		return u.client.DestroyProjectReview(ctx, u.unit.Project, in)
	}
	return u.client.DestroyReview(ctx, u.unit.App, in)
}

func (u UnitClient) Access(ctx context.Context) ([]Access, error) {
	if u.unit.Project != "" {
		return u.client.ProjectAccess(ctx, u.unit.Project)
	}
	return u.client.Access(ctx, u.unit.App)
}

func (u UnitClient) SetAccess(ctx context.Context, user cluster.UserName, in SetAccess) (*Access, error) {
	if u.unit.Project != "" {
		return u.client.SetProjectAccess(ctx, u.unit.Project, user, in)
	}
	return u.client.SetAccess(ctx, u.unit.App, user, in)
}

func (u UnitClient) RemoveAccess(ctx context.Context, user cluster.UserName) error {
	if u.unit.Project != "" {
		return u.client.RemoveProjectAccess(ctx, u.unit.Project, user)
	}
	return u.client.RemoveAccess(ctx, u.unit.App, user)
}
