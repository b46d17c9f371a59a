package logs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/humanize"
	"paas/ui/web"
)

// drainsPage lists drains: all that the user may see, or only an app's.
type drainsPage struct {
	Heading, Line string
	App           cluster.AppName // "" is the cluster
	Drains        []drainRow
	Sources       []cluster.LogSource
}

// drainRow is a drain with a description of its scope.
type drainRow struct {
	api.DrainInfo
	Of string
}

func showDrains(ctx context.Context, v *web.Visit) (*web.View, error) {
	p, err := drains(ctx, v, "")
	if err != nil {
		return nil, err
	}
	page := v.ClusterView("drains", "Log drains", "/drains")
	page.Command, page.Request, page.Body = "paas drains", "/v1/drains", p
	return page, nil
}

func showAppDrains(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	p, err := drains(ctx, v, a.Name)
	if err != nil {
		return nil, err
	}
	page := v.AppView(a, "drains", "Log drains", "/drains")
	page.Command, page.Request, page.Body = "paas drains", "/v1/drains", p
	return page, nil
}

// headline returns the page's heading and the line below it.
func (p *drainsPage) headline(failing, others int) (heading, line string) {
	whose := "the cluster"
	if p.App != "" {
		whose = string(p.App)
	}
	line = "A log drain forwards logs to an external destination in real time."
	switch n := len(p.Drains); {
	case n == 0:
		heading = "No log drains for " + whose
	case failing > 0:
		heading, line = fmt.Sprintf("%d of %s failing", failing, humanize.Count(n, "log drain", "log drains")),
			"Logs are buffered in memory, up to 8 MiB per server. Further lines are dropped and counted as lost."
	default:
		heading = humanize.Capital(humanize.Count(n, "log drain is", "log drains are")) + " active"
	}
	if others > 0 {
		line += " " + humanize.Capital(humanize.Count(others, "cluster-wide drain also receives", "cluster-wide drains also receive")) + " these logs."
	}
	return heading, line
}

// drainScope describes which logs a drain receives: "shop: app, router".
func drainScope(d *cluster.Drain) string {
	of := "whole cluster"
	if d.App != "" {
		of = string(d.App)
	}
	var sources []string
	for _, s := range d.Sources {
		sources = append(sources, string(s))
	}
	if len(sources) > 0 {
		of += ": " + strings.Join(sources, ", ")
	}
	return of
}

// httpDrainName returns a free name for a drain without TLS. The API's default ends in "https" even then, and scripts
// rely on that.
func httpDrainName(all []api.DrainInfo, app cluster.AppName) cluster.DrainName {
	base := strings.TrimPrefix(string(app)+"-http", "-")
	name := cluster.DrainName(base)
	for n := 2; slices.ContainsFunc(all, func(d api.DrainInfo) bool { return d.Name == name }); n++ {
		name = cluster.DrainName(fmt.Sprintf("%s-%d", base, n))
	}
	return name
}

// addDrain creates a drain, and shows its key once.
func addDrain(ctx context.Context, v *web.Visit) (*web.View, error) {
	form := v.Request.PostForm
	in := api.AddDrain{Name: cluster.DrainName(strings.TrimSpace(form.Get("drain"))),
		App: cluster.AppName(form.Get("app")), URL: cluster.Redacted(strings.TrimSpace(form.Get("url"))),
		Headers: map[string]cluster.Redacted{}, CA: strings.ReplaceAll(form.Get("ca"), "\r\n", "\n")}
	for _, s := range form["source"] {
		in.Sources = append(in.Sources, cluster.LogSource(s))
	}
	for line := range strings.Lines(form.Get("headers")) {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, err := cluster.ParseHeader(line)
		if err != nil {
			return nil, err
		}
		in.Headers[name] = cluster.Redacted(value)
	}
	page, back, err := drainsView(ctx, v, in.App)
	if err != nil {
		return nil, err
	}
	if in.Name == "" && strings.HasPrefix(strings.ToLower(in.URL.Reveal()), "http://") {
		all, err := v.API.Drains(ctx)
		if err != nil {
			return nil, err
		}
		in.Name = httpDrainName(all, in.App)
	}
	d, err := v.API.AddDrain(ctx, in)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: fmt.Sprintf("Log drain %s added", d.Name), Line: fmt.Sprintf("Logs are sent to %s.", d.Address),
		Values: web.SigningKey(d.Key), Test: "/drains/" + string(d.Name) + "/test", Back: back}
	return web.OutcomeView(page, o, "paas drains test "+string(d.Name)), nil
}

// testDrain sends one line, and shows the destination's response.
func testDrain(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := cluster.DrainName(v.Request.PathValue("drain"))
	page, back, err := drainsView(ctx, v, cluster.AppName(v.Request.PostFormValue("app")))
	if err != nil {
		return nil, err
	}
	t, err := v.API.TestDrain(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: "Test line delivered",
		Results: []web.TestResult{{Name: string(name), Text: t.Answer, OK: true, Took: format.Latency(t.Took)}},
		Test:    "/drains/" + string(name) + "/test", Back: back}
	return web.OutcomeView(page, o, "paas drains test "+string(name)), nil
}

func askRemoveDrain(ctx context.Context, v *web.Visit) (*web.View, error) {
	name, app := v.Request.PathValue("drain"), v.Request.URL.Query().Get("app")
	page, back, err := drainsView(ctx, v, cluster.AppName(app))
	if err != nil {
		return nil, err
	}
	return web.Confirm(page, &web.Confirmation{Question: "Remove log drain " + name + "?",
		Text: []string{"It stops forwarding logs. Buffered lines are lost."}, Action: "/drains/" + name + "/remove",
		Fields: map[string]string{"app": app},
		Button: "Remove", Keep: "Cancel", Back: back, Risky: true}, "paas drains remove "+name), nil
}

func removeDrain(ctx context.Context, v *web.Visit) (string, error) {
	_, back, err := drainsView(ctx, v, cluster.AppName(v.Request.PostFormValue("app")))
	if err != nil {
		return "", err
	}
	return back, v.API.RemoveDrain(ctx, cluster.DrainName(v.Request.PathValue("drain")))
}

func drains(ctx context.Context, v *web.Visit, app cluster.AppName) (*drainsPage, error) {
	all, err := v.API.Drains(ctx)
	if err != nil {
		return nil, err
	}
	p := &drainsPage{App: app, Sources: cluster.LogSources()}
	failing, others := 0, 0
	for _, d := range all {
		if app != "" && d.App != app {
			if d.App == "" {
				others++
			}
			continue
		}
		if d.Failing {
			failing++
		}
		p.Drains = append(p.Drains, drainRow{d, drainScope(&d.Drain)})
	}
	p.Heading, p.Line = p.headline(failing, others)
	return p, nil
}

// drainsView returns the view and URL of the page that lists the drains of an app, or of the cluster.
func drainsView(ctx context.Context, v *web.Visit, app cluster.AppName) (*web.View, string, error) {
	if app == "" {
		return v.ClusterView("", "Log drains", "/drains"), "/drains", nil
	}
	a, err := v.API.App(ctx, app)
	if err != nil {
		return nil, "", err
	}
	return v.AppView(a, "", "Log drains", "/drains"), "/apps/" + string(app) + "/drains", nil
}
