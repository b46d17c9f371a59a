package create

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

func showNewApp(_ context.Context, v *web.Visit) (*web.View, error) {
	return &web.View{Template: "new", Title: "New app", Here: "/", Rail: v.Rail(), Command: "paas apps create", Body: struct{}{}}, nil
}

func createApp(ctx context.Context, v *web.Visit) (string, error) {
	a, err := v.API.CreateApp(ctx, api.CreateApp{Name: cluster.AppName(v.Request.PostFormValue("name"))})
	if err != nil {
		return "", err
	}
	return "/apps/" + string(a.Name), nil
}
