package sources

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

type reviewsPage struct {
	web.Subject
	// Noun is what a review gets.
	Noun string
	*api.ReviewList
	Form cluster.ReviewSettings
}

// Condition returns the condition of a review.
func (*reviewsPage) Condition(s api.ReviewState) health.Condition {
	return cmp.Or(map[api.ReviewState]health.Condition{api.ReviewLive: health.Healthy, api.ReviewDeploying: health.Changing,
		api.ReviewFailed: health.Broken, api.ReviewUnapproved: health.Degraded}[s], health.Off)
}

func showReviews(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	list, err := v.API.For(v.Unit()).Reviews(ctx)
	if err != nil {
		return nil, err
	}
	p := &reviewsPage{Subject: s, Noun: reviewNoun(v), ReviewList: list, Form: *cmp.Or(list.Settings, &cluster.ReviewSettings{})}
	return v.SubjectView(s, "reviews", humanize.Capital(p.Noun)+"s", "/reviews").With("paas reviews "+s.Unit.Flag(), p), nil
}

func setReviews(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	in := cluster.ReviewSettings{Inherit: slices.Compact(slices.Sorted(slices.Values(f.List("inherit")))), Max: f.Int("max", "Maximum"),
		CopyData: f.Checked("copy-data")}
	if err := f.Err(); err != nil {
		return "", err
	}
	_, err := v.API.For(v.Unit()).SetReviews(ctx, in)
	return v.UnitPath("/reviews"), err
}

func reviewNoun(v *web.Visit) string {
	if v.ProjectName() != "" {
		return "review environment"
	}
	return "review app"
}

func askRemoveReviews(ctx context.Context, v *web.Visit) (*web.View, error) {
	return ask("/reviews", "Turn off "+reviewNoun(v)+"s?", "All "+reviewNoun(v)+"s are permanently deleted, with their data.",
		"Turn off", "paas reviews off")(ctx, v)
}

func removeReviews(ctx context.Context, v *web.Visit) (string, error) {
	return v.UnitPath("/reviews"), v.API.For(v.Unit()).RemoveReviews(ctx)
}

// deployReview deploys a pull request again, or a branch.
func deployReview(ctx context.Context, v *web.Visit) (string, error) {
	id := cluster.ReviewID(cmp.Or(v.Form().Text("id"), "branch:"+v.Form().Text("branch")))
	_, err := v.API.For(v.Unit()).DeployReview(ctx, api.ReviewRef{ID: id})
	return v.UnitPath("/reviews"), err
}

// askApproval names the commit that the user has seen, so that a later one is not approved in its place.
func askApproval(ctx context.Context, v *web.Visit) (*web.View, error) {
	query := v.Request.URL.Query()
	list, err := v.API.For(v.Unit()).Reviews(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range list.Reviews {
		if string(r.ID) == query.Get("id") && r.Head.Commit == query.Get("commit") {
			return ask("/reviews", "Approve this commit of "+r.ID.Describe()+"?", approvalEffect(r.Head), "Approve",
				fmt.Sprintf("paas reviews approve %s --commit %s", r.ID, r.Head.Commit))(ctx, v)
		}
	}
	return nil, cluster.Conflict("review_commit", "the commit cannot be approved").
		Because("its pull request is closed, or has a newer commit").WithFix("list the commits", "paas reviews %s", v.Unit().Flag())
}

// approvalEffect has the full hash, because a short one can be forged.
func approvalEffect(head cluster.ReviewHead) string {
	if head.Unverified == "" {
		return fmt.Sprintf("Commit %s is built and runs in your cluster, without the app's variables and data.", head.Commit)
	}
	return fmt.Sprintf("Commit %s is built and runs in your cluster, with the variables and data that review apps inherit. "+
		"The pull request needs an approval because %s.", head.Commit, head.Unverified)
}

func approveReview(ctx context.Context, v *web.Visit) (string, error) {
	query := v.Request.URL.Query()
	in := api.ReviewApproval{ID: cluster.ReviewID(query.Get("id")), Commit: query.Get("commit")}
	_, err := v.API.For(v.Unit()).ApproveReview(ctx, in)
	return v.UnitPath("/reviews"), err
}

func askDestroyReview(ctx context.Context, v *web.Visit) (*web.View, error) {
	return ask("/reviews", fmt.Sprintf("Delete the %s of %.100s?", reviewNoun(v), v.Request.URL.Query().Get("id")),
		"Its data is permanently deleted. A pull request gets a new one with its next commit.", "Delete", "paas reviews destroy ID")(ctx, v)
}

func destroyReview(ctx context.Context, v *web.Visit) (string, error) {
	ref := api.ReviewRef{ID: cluster.ReviewID(v.Request.URL.Query().Get("id"))}
	return v.UnitPath("/reviews"), v.API.For(v.Unit()).DestroyReview(ctx, ref)
}
