package scale

import (
	"cmp"
	"context"
	"math"
	"net/url"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// resize changes the fields that the user has edited, so that the others keep following the app's source.
func resize(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	var in api.AdjustProcess
	if f.Text("memory") != f.Text("old-memory") {
		if in.MemoryBytes = int64(f.Int("memory", "Memory")) << 20; in.MemoryBytes == 0 {
			f.Reject("Memory", "at least 8 MiB")
		}
	}
	if f.Text("cpu") != f.Text("old-cpu") {
		if in.CPUMilli = int64(math.Round(f.Float("cpu", "CPU") * 1000)); in.CPUMilli == 0 {
			f.Reject("CPU", "a number of cores, such as 0.5")
		}
	}
	return adjust(ctx, v, f, in)
}

func changeCheck(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	check := &api.AdjustCheck{Kind: new(cluster.CheckKind), Boot: f.Duration("boot", "Start-up time"), Interval: f.Duration("interval", "Interval"),
		Timeout: f.Duration("timeout", "Timeout"), Failures: f.Int("failures", "Failures")}
	if err := check.Kind.UnmarshalText([]byte(f.Text("kind"))); err != nil {
		return "", err
	}
	if check.Path = f.Text("path"); *check.Kind == cluster.CheckHTTP {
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
