package apps

import (
	"context"
	"strings"

	"paas/cluster"
	"paas/ui/web"
)

func setUpdatePolicy(ctx context.Context, v *web.Visit) (string, error) {
	field := func(name string) string { return strings.TrimSpace(v.Request.PostFormValue(name)) }
	in := cluster.UpdateSettings{Policy: cluster.UpdatePolicy(field("policy")), Schedule: field("schedule"), Timezone: field("timezone")}
	_, err := v.API.SetUpdatePolicy(ctx, v.AppName(), in)
	return settings(v), err
}

func checkImage(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.CheckImage(ctx, v.AppName())
	return settings(v), err
}

func startUpdate(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.StartUpdate(ctx, v.AppName())
	return settings(v), err
}
