package alerts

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

func newTarget(_ context.Context, v *web.Visit) (*web.View, error) {
	page := v.ClusterView("target", "New notification channel · Alerts", "/alerts")
	page.Command, page.Body = "paas alerts targets add NAME --webhook URL", struct{}{}
	return page, nil
}

// addTarget adds a target. It asks for confirmation before it replaces one.
func addTarget(ctx context.Context, v *web.Visit) (*web.View, error) {
	form := v.Request.PostForm
	name := cluster.TargetName(strings.TrimSpace(form.Get("target")))
	in := api.SetAlertTarget{Kind: cluster.TargetKind(form.Get("kind")),
		URL: cluster.Redacted(strings.TrimSpace(form.Get("url"))), To: strings.TrimSpace(form.Get("to")),
		From: strings.TrimSpace(form.Get("from")),
		SMTP: strings.TrimSpace(form.Get("smtp")), User: strings.TrimSpace(form.Get("user")),
		Password: cluster.Redacted(form.Get("password")), Deploys: form.Get("deploys") != ""}
	all, err := v.API.AlertTargets(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(t api.AlertTargetInfo) bool { return t.Name == name }); i >= 0 && form.Get("replace") == "" {
		fields := map[string]string{"replace": "replace", "target": string(name)}
		for _, f := range []string{"kind", "url", "to", "from", "smtp", "user", "password", "deploys"} {
			fields[f] = form.Get(f)
		}
		return web.Confirm(v.ClusterView("", "Alerts", "/alerts"),
			&web.Confirmation{Question: "Replace notification channel " + string(name) + "?",
				Text: []string{fmt.Sprintf("It already exists (%s, %s). That address will no longer be notified.",
					all[i].Kind, all[i].Shown)},
				Action: "/alerts/targets", Fields: fields, Button: "Replace", Keep: "Cancel", Back: "/alerts", Risky: true}, ""), nil
	}
	t, err := v.API.SetAlertTarget(ctx, name, in)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: "Notification channel " + string(t.Name) + " added",
		Line: fmt.Sprintf("Notifications go to %s (%s).", t.Shown, t.Kind), Values: web.SigningKey(t.Key), Test: "/alerts/test",
		Name: string(t.Name), Back: "/alerts"}
	return web.OutcomeView(v.ClusterView("", "Alerts", "/alerts"), o, "paas alerts test "+string(t.Name)), nil
}

// testTargets sends a test message to one target, or to all, and shows the responses.
func testTargets(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := cluster.TargetName(v.Request.PostFormValue("name"))
	all, err := v.API.TestAlertTargets(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: "Test notification delivered", Test: "/alerts/test", Name: string(name), Back: "/alerts"}
	failed := 0
	for _, a := range all {
		if !a.OK {
			failed++
		}
		o.Results = append(o.Results, web.TestResult{Name: string(a.Target), Text: a.Response, OK: a.OK, Took: format.Latency(a.Took)})
	}
	if failed > 0 {
		o.Heading, o.Line = humanize.Capital(humanize.Count(failed, "channel", "channels"))+" failed the test",
			"To fix a channel, add it again with the same name and the correct address."
	}
	return web.OutcomeView(v.ClusterView("", "Test · Alerts", "/alerts"), o, strings.TrimSpace("paas alerts test "+string(name))), nil
}

func askRemoveTarget(_ context.Context, v *web.Visit) (*web.View, error) {
	name := v.Request.PathValue("target")
	return web.Confirm(v.ClusterView("", "Alerts", "/alerts"),
		&web.Confirmation{Question: "Remove notification channel " + name + "?",
			Text: []string{"It will receive no more notifications, not even when firing alerts resolve."},
			Action: "/alerts/targets/" + name +
				"/remove", Button: "Remove", Keep: "Cancel", Back: "/alerts", Risky: true},
		"paas alerts targets remove "+name), nil
}

func removeTarget(ctx context.Context, v *web.Visit) (string, error) {
	return "/alerts", v.API.RemoveAlertTarget(ctx, cluster.TargetName(v.Request.PathValue("target")))
}
