package sources

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// heldCommit is the commit of a project that waits for approval.
type heldCommit struct {
	cluster.Approval
	// Plan is nil if the user may not approve, or if Problem explains why there is none. It has no button if it is refused.
	Plan    *web.Confirmation
	Problem string
}

// loadHeld returns nil unless a commit waits. The rest of the page must work while the repository is unreachable.
func loadHeld(ctx context.Context, v *web.Visit, p *api.ProjectInfo, status *api.SourceStatus) *heldCommit {
	if !p.Held || status.Approval == nil {
		return nil
	}
	h := &heldCommit{Approval: *status.Approval}
	if !v.MayInProject("approve-commit", &p.ProjectSummary) {
		return h
	}
	planned, err := v.API.HeldCommit(ctx, p.Name)
	if err != nil {
		h.Problem = web.Explain(err)
		return h
	}
	h.Approval, h.Plan = planned.Approval, &web.Confirmation{Button: "Approve…"}
	h.Plan.ShowPlan(planned.Plan)
	return h
}

// askApproveCommit names the plan that the user has seen. The Source page is live, and may show another one by now.
func askApproveCommit(ctx context.Context, v *web.Visit) (*web.View, error) {
	p, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	status, err := v.API.ProjectSource(ctx, p.Name)
	if err != nil {
		return nil, err
	}
	held := status.Approval
	if held == nil || held.ID != v.Request.PathValue("plan") {
		return nil, cluster.Conflict("approval", "the commit cannot be approved").Because("its plan no longer waits").
			WithFix("review the newest commit", "paas source -p %s", p.Name)
	}
	reasons := web.Changes{Title: "It needs an approval because it"}
	for _, reason := range held.Reasons {
		reasons.Lines = append(reasons.Lines, web.Change{Sign: "!", Text: reason})
	}
	return web.Confirm(v.ProjectView(p, "", "", "/source"), &web.Confirmation{Question: "Approve this commit?",
		Text: []string{"Commit " + held.Commit + " is applied with your rights."}, Changes: []web.Changes{reasons},
		Action: v.Request.URL.EscapedPath(), Button: "Approve", Keep: "Cancel", Back: v.UnitPath("/source"), Risky: true},
		"paas projects approve "+string(p.Name)+" --plan-id "+held.ID), nil
}

func approveCommit(ctx context.Context, v *web.Visit) (string, error) {
	return v.UnitPath("/source"), v.API.ApproveCommit(ctx, v.ProjectName(), api.ApproveCommit{ID: v.Request.PathValue("plan")})
}
