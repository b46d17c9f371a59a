package deploys

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// askPromote previews the promotion of another app's release.
func askPromote(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	f := v.Form()
	in := api.Promote{From: cluster.AppName(f.Text("from")), Canary: f.Text("canary"), Anyway: f.Checked("anyway")}
	if err := in.From.Validate(); err != nil {
		return nil, err
	}
	from, err := v.API.App(ctx, in.From)
	if err != nil {
		return nil, err
	}
	in.Release = from.Current // it may get another release before the user confirms
	preview, err := v.API.Preview(ctx, a.Name, api.PreviewRequest{Promote: &in})
	if err != nil {
		return nil, err
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Promote %s %s to %s?", in.From, in.Release, a.Name), Button: "Promote", Keep: "Cancel",
		Action: v.AppPath("/deploy"), Back: v.AppPath("/deploy"),
		Fields: map[string]string{"kind": "promote", "from": f.Text("from"), "release": fmt.Sprintf("%d", in.Release),
			"canary": f.Text("canary"), "anyway": f.Text("anyway")}}
	c.ShowPreview(preview)
	return web.Confirm(v.AppView(a, "", "Promote", "/deploys"), c, fmt.Sprintf("paas promote %s %s", in.From, a.Name)), nil
}
