package scale

import (
	"cmp"
	"context"
	"net/url"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

func changeCheck(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	check := &api.AdjustCheck{Kind: new(cluster.CheckKind), Boot: f.Duration("boot", "Start-up time"), Interval: f.Duration("interval", "Interval"),
		Timeout: f.Duration("timeout", "Timeout"), Failures: f.Int("failures", "Failures")}
	if err := check.Kind.UnmarshalText([]byte(f.Text("kind"))); err != nil {
		return "", err
	}
	check.Path = f.Text("path")
	if *check.Kind == cluster.CheckHTTP {
		check.Path = cmp.Or(check.Path, "/")
	} else if check.Path != "" {
		f.Reject("Path", "empty unless the kind is HTTP")
	}
	if *check.Kind != cluster.CheckNone { // for the API, zero keeps the old value
		check.Boot, check.Interval = cmp.Or(check.Boot, cluster.DefaultBootLimit), cmp.Or(check.Interval, cluster.DefaultCheckInterval)
		check.Timeout, check.Failures = cmp.Or(check.Timeout, cluster.DefaultCheckTimeout), cmp.Or(check.Failures, cluster.DefaultCheckFailures)
	}
	return adjust(ctx, v, f, api.AdjustProcess{Check: check})
}

func adjust(ctx context.Context, v *web.Visit, f *web.Form, in api.AdjustProcess) (string, error) {
	if err := f.Err(); err != nil {
		return "", err
	}
	t := v.Request.PathValue("type")
	res, err := v.API.AdjustProcess(ctx, v.AppName(), cluster.ProcessType(t), in)
	return web.AfterChange(res, v.AppPath("/scale/"+url.PathEscape(t))), err
}
