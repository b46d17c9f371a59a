package reviews

import (
	"context"

	"paas/api"
	"paas/cluster"
)

// The methods of api.ReviewService and api.ProjectReviewService differ only in what they name.

func (m *Manager) Reviews(ctx context.Context, name cluster.AppName) (*api.ReviewList, error) {
	return m.reviews(ctx, cluster.Unit{App: name})
}

func (m *Manager) SetReviews(ctx context.Context, name cluster.AppName, in cluster.ReviewSettings) (*api.ReviewList, error) {
	return m.set(ctx, cluster.Unit{App: name}, in)
}

func (m *Manager) RemoveReviews(ctx context.Context, name cluster.AppName) error {
	return m.remove(ctx, cluster.Unit{App: name})
}

func (m *Manager) DeployReview(ctx context.Context, name cluster.AppName, in api.ReviewRef) (*api.ReviewInfo, error) {
	return m.deployAgain(ctx, cluster.Unit{App: name}, in)
}

func (m *Manager) ApproveReview(ctx context.Context, name cluster.AppName, in api.ReviewApproval) (*api.ReviewInfo, error) {
	return m.approve(ctx, cluster.Unit{App: name}, in)
}

func (m *Manager) DestroyReview(ctx context.Context, name cluster.AppName, in api.ReviewRef) error {
	return m.destroy(ctx, cluster.Unit{App: name}, in)
}

func (m *Manager) ProjectReviews(ctx context.Context, name cluster.ProjectName) (*api.ReviewList, error) {
	return m.reviews(ctx, cluster.Unit{Project: name})
}

func (m *Manager) SetProjectReviews(ctx context.Context, name cluster.ProjectName, in cluster.ReviewSettings) (*api.ReviewList, error) {
	return m.set(ctx, cluster.Unit{Project: name}, in)
}

func (m *Manager) RemoveProjectReviews(ctx context.Context, name cluster.ProjectName) error {
	return m.remove(ctx, cluster.Unit{Project: name})
}

func (m *Manager) DeployProjectReview(ctx context.Context, name cluster.ProjectName, in api.ReviewRef) (*api.ReviewInfo, error) {
	return m.deployAgain(ctx, cluster.Unit{Project: name}, in)
}

func (m *Manager) ApproveProjectReview(ctx context.Context, name cluster.ProjectName, in api.ReviewApproval) (*api.ReviewInfo, error) {
	return m.approve(ctx, cluster.Unit{Project: name}, in)
}

func (m *Manager) DestroyProjectReview(ctx context.Context, name cluster.ProjectName, in api.ReviewRef) error {
	return m.destroy(ctx, cluster.Unit{Project: name}, in)
}
