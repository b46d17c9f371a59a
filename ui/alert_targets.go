package ui

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// outcome is a page that shows a form's result once: a new secret, or the responses to a test.
type outcome struct {
	Heading, Line string
	Key           string // verifies signatures; may be empty
	Password      string // just generated; may be empty
	Value         string // of a config variable; may be empty
	Results       []testResult
	// Test is the address of a form that sends a test; "" offers none.
	Test string
	Name string // the target to test
	Back string
}

// testResult is the response of one target to a test.
type testResult struct {
	Name, Text string
	OK         bool
	Took       string
}

// outcomeView returns the view of an outcome.
func outcomeView(page *view, o *outcome, command string) *view {
	page.page, page.Command, page.Body = "outcome", command, o
	return page
}

func newTarget(_ context.Context, v *visit) (*view, error) {
	page := v.clusterView("target", "New notification channel · Alerts", "/alerts")
	page.Command, page.Body = "paas alerts targets add NAME --webhook URL", struct{}{}
	return page, nil
}

// addTarget adds a target. It asks for confirmation before it replaces one.
func addTarget(ctx context.Context, v *visit) (*view, error) {
	form := v.request.PostForm
	name := cluster.TargetName(strings.TrimSpace(form.Get("target")))
	in := api.SetAlertTarget{Kind: cluster.TargetKind(form.Get("kind")),
		URL: cluster.Redacted(strings.TrimSpace(form.Get("url"))), To: strings.TrimSpace(form.Get("to")),
		From: strings.TrimSpace(form.Get("from")),
		SMTP: strings.TrimSpace(form.Get("smtp")), User: strings.TrimSpace(form.Get("user")),
		Password: cluster.Redacted(form.Get("password"))}
	all, err := v.api.AlertTargets(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(t api.AlertTargetInfo) bool { return t.Name == name }); i >= 0 && form.Get("replace") == "" {
		fields := map[string]string{"replace": "replace", "target": string(name)}
		for _, f := range []string{"kind", "url", "to", "from", "smtp", "user", "password"} {
			fields[f] = form.Get(f)
		}
		return confirm(v.clusterView("", "Alerts", "/alerts"),
			&confirmation{Question: "Replace notification channel " + string(name) + "?",
				Text: []string{fmt.Sprintf("It already exists (%s, %s). That address will no longer be notified.",
					all[i].Kind, all[i].Shown)},
				Action: "/alerts/targets", Fields: fields, Button: "Replace", Keep: "Cancel", Back: "/alerts", Risky: true}, ""), nil
	}
	t, err := v.api.SetAlertTarget(ctx, name, in)
	if err != nil {
		return nil, err
	}
	o := &outcome{Heading: "Notification channel " + string(t.Name) + " added",
		Line: fmt.Sprintf("Notifications go to %s (%s).", t.Shown, t.Kind), Key: t.Key, Test: "/alerts/test",
		Name: string(t.Name), Back: "/alerts"}
	return outcomeView(v.clusterView("", "Alerts", "/alerts"), o, "paas alerts test "+string(t.Name)), nil
}

// testTargets sends a test message to one target, or to all, and shows the responses.
func testTargets(ctx context.Context, v *visit) (*view, error) {
	name := cluster.TargetName(v.request.PostFormValue("name"))
	all, err := v.api.TestAlertTargets(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &outcome{Heading: "Test notification delivered", Test: "/alerts/test", Name: string(name), Back: "/alerts"}
	failed := 0
	for _, a := range all {
		if !a.OK {
			failed++
		}
		o.Results = append(o.Results, testResult{string(a.Target), a.Response, a.OK, delay(a.Took)})
	}
	if failed > 0 {
		o.Heading, o.Line = capital(count(failed, "channel", "channels"))+" failed the test",
			"To fix a channel, add it again with the same name and the correct address."
	}
	return outcomeView(v.clusterView("", "Test · Alerts", "/alerts"), o, strings.TrimSpace("paas alerts test "+string(name))), nil
}

func askRemoveTarget(_ context.Context, v *visit) (*view, error) {
	name := v.request.PathValue("target")
	return confirm(v.clusterView("", "Alerts", "/alerts"),
		&confirmation{Question: "Remove notification channel " + name + "?",
			Text: []string{"It will receive no more notifications, not even when firing alerts resolve."},
			Action: "/alerts/targets/" + name +
				"/remove", Button: "Remove", Keep: "Cancel", Back: "/alerts", Risky: true},
		"paas alerts targets remove "+name), nil
}

func removeTarget(ctx context.Context, v *visit) (string, error) {
	return "/alerts", v.api.RemoveAlertTarget(ctx, cluster.TargetName(v.request.PathValue("target")))
}
