package doctor

import (
	"context"
	"net/http"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// checkApps checks the app that other commands would infer here. Without one, it probes the first app that should be
// serving.
func checkApps(ctx context.Context, in *command.Invocation, t *command.Target, c *api.Client,
	s *api.ClusterStatus) []display.Finding {
	apps, err := c.Apps(ctx)
	if err != nil {
		return []display.Finding{display.Broken("apps", err)}
	}
	in.Target = t
	found, err := in.InferApp(ctx)
	if err != nil {
		e := display.AsError(err)
		return []display.Finding{display.Warning("app", "specify the app: PAAS_APP=NAME paas doctor", "%s: %s", e.Message,
			e.Reason), probeApps(ctx, apps, s)}
	}
	if found.App == "" {
		return []display.Finding{probeApps(ctx, apps, s)}
	}
	i := slices.IndexFunc(apps, func(a api.AppInfo) bool { return a.Name == found.App })
	if i < 0 {
		return []display.Finding{display.Warning("app", "list apps: paas apps",
			"app %s (from %s) was not found, or you do not have access to it", format.OneLine(string(found.App)), found.Source),
			probeApps(ctx, apps, s)}
	}
	out := []display.Finding{probeApps(ctx, apps[i:i+1], s)}
	list, err := c.Processes(ctx, found.App)
	if err != nil {
		return append(out, display.Broken("replicas", err))
	}
	return append(out, checkReplicas(list, time.Now())...)
}

// checkReplicas reports replicas that crash.
func checkReplicas(list *api.ProcessList, now time.Time) (out []display.Finding) {
	do := "check the logs: paas logs -a " + string(list.App)
	for _, text := range apps.Crashing(list, now) {
		out = append(out, display.Finding{Check: "replicas", State: "broken", Text: string(list.App) + ": " + text, Hint: do})
	}
	if len(out) > 0 {
		return out
	}
	for _, a := range list.Allocations {
		if how := apps.LastCrash(&a.Observed, now); how != "" && a.Desired == cluster.DesiredRun {
			out = append(out, display.Warning("replicas", do, "%s: %s %s", list.App, a.Instance, how))
		}
	}
	return out
}

// probeApps sends a request through the router to the first app that should be serving.
func probeApps(ctx context.Context, infos []api.AppInfo, s *api.ClusterStatus) display.Finding {
	for _, a := range infos {
		if a.Current == 0 || a.Wanted == 0 || a.Service != nil {
			continue
		}
		req, err := http.NewRequestWithContext(ctx, http.MethodHead, a.URL, nil)
		if err != nil {
			return display.Broken("apps", err)
		}
		res, err := apps.EdgeClient(s.EdgeCA).Do(req)
		if err != nil {
			return display.Broken("apps", cluster.Errorf(cluster.KindUnavailable, "app", "%s is not responding", a.URL).
				Because("%v", rest.RootCause(err)).
				WithHint("see: paas status -a "+string(a.Name)+"\n"+
					"and check that its domain points to one of the cluster's routers"))
		}
		_ = res.Body.Close() // a response to HEAD has no body
		return display.Fine("apps", "%s responds (%s)", a.URL, res.Status)
	}
	if len(infos) == 1 && infos[0].Service == nil {
		return display.Fine("apps", "%s is not expected to respond yet", infos[0].Name)
	}
	return display.Fine("apps", "no app is expected to respond yet")
}
