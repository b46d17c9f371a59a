package apitest

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) Reviews(ctx context.Context, app cluster.AppName) (*api.ReviewList, error) {
	a, err := f.readApp(ctx, "Reviews", app)
	return &a.ReviewList, err
}

func (f *Fake) SetReviews(ctx context.Context, app cluster.AppName, in cluster.ReviewSettings) (*api.ReviewList, error) {
	return &api.ReviewList{Settings: &in}, f.record(ctx, "SetReviews", app, strings.Join(in.Inherit, ","), in.Max, in.CopyData)
}

func (f *Fake) DeployReview(ctx context.Context, app cluster.AppName, in api.ReviewRef) (*api.ReviewInfo, error) {
	return deploying(in.ID), f.record(ctx, "DeployReview", app, in.ID)
}

func (f *Fake) ApproveReview(ctx context.Context, app cluster.AppName, in api.ReviewApproval) (*api.ReviewInfo, error) {
	return deploying(in.ID), f.record(ctx, "ApproveReview", app, in.ID, in.Commit)
}

func deploying(id cluster.ReviewID) *api.ReviewInfo {
	return &api.ReviewInfo{Review: cluster.Review{ID: id}, State: api.ReviewDeploying}
}
