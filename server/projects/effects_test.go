package projects

import (
	"slices"
	"testing"

	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/control/controltest"
)

func TestACommitNeedsNoApprovalForTheStandbyOfANewDatabase(t *testing.T) {
	approved, other := effect.Effect{Kind: effect.ReusesData, App: "db"}, effect.Effect{Kind: effect.Resizes, App: "older"}
	plane, ctx := controltest.New(t), control.WithConsent(control.Unattended(t.Context()), effect.List{approved}.Covers)
	p := &pass{by: plane.By(ctx)}
	err := plane.By(p.withStandbyConsent(ctx, "db")).Terms.Check(effect.List{approved, other, {Kind: effect.Resizes, App: "db"}})
	if got := effect.Missing(err); !slices.Equal(got, effect.List{other}) {
		t.Errorf("the commit lacks the approval of %+v", got)
	}
}
