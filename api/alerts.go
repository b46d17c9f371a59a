package api

import (
	"context"
	"net/http"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/metric"
)

// AlertService manages alert rules and silences.
type AlertService interface {
	// Alerts lists the firing alerts, the rules and the silences.
	Alerts(ctx context.Context) (*AlertList, error)
	// SetAlertRule adds or replaces a rule. It returns KindInvalid if the query cannot be evaluated.
	SetAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*cluster.AlertRule, error)
	// SwitchAlertRule turns a rule on or off.
	SwitchAlertRule(ctx context.Context, name cluster.AlertName, in SwitchAlertRule) (*cluster.AlertRule, error)
	// RemoveAlertRule deletes an operator's rule. A built-in rule can only be turned off (KindConflict).
	RemoveAlertRule(ctx context.Context, name cluster.AlertName) error
	// SilenceAlerts suppresses notifications for a rule's new alerts for a limited time.
	SilenceAlerts(ctx context.Context, name cluster.AlertName, in SilenceAlerts) (*cluster.Silence, error)
	// CheckAlertRule evaluates a rule without saving it. It returns KindInvalid as SetAlertRule does.
	CheckAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*AlertCheck, error)
}

// AlertList holds the alerts, rules and silences of the cluster.
type AlertList struct {
	// Alerts are the firing alerts, most severe first.
	Alerts []cluster.Alert `json:"alerts"`
	Rules  []AlertRuleInfo `json:"rules"`
	// Silences are the active silences.
	Silences []cluster.Silence `json:"silences"`
}

// AlertRuleInfo is a rule with its status.
type AlertRuleInfo struct {
	cluster.AlertRule
	// Own is set for an operator's rule, as opposed to a built-in one.
	Own bool `json:"own,omitempty"`
	// Problem is the error of the last evaluation, if any.
	Problem string `json:"problem,omitempty"`
}

// SetAlertRule is a rule without its name; see cluster.AlertRule.
type SetAlertRule struct {
	Query    string           `json:"query" doc:"PromQL expression; each series in the result is one alert"`
	For      time.Duration    `json:"for_ns,omitempty" doc:"How long the condition must hold before the alert fires"`
	Severity cluster.Severity `json:"severity,omitempty" doc:"critical, warning (the default) or info"`
	Summary  string           `json:"summary" doc:"One-line summary; {{label}} and {{value}} are substituted"`
}

// AlertCheck is the result of evaluating a rule once.
type AlertCheck struct {
	// Total is the number of series in the query's result. Found holds the first of them.
	Total int          `json:"total"`
	Found []FoundAlert `json:"found"`
	// UnknownMetrics lists the metrics in the query that have never had data.
	UnknownMetrics []metric.UnknownMetric `json:"unmeasured,omitempty"`
	// Problem is the error that prevented the evaluation, if any.
	Problem string `json:"problem,omitempty"`
}

// FoundAlert is an alert that would fire if its condition lasts.
type FoundAlert struct {
	Labels  map[string]string `json:"labels"`
	Summary string            `json:"summary"`
}

// SwitchAlertRule turns a rule off, or on again.
type SwitchAlertRule struct {
	Off bool `json:"off"`
}

// SilenceAlerts selects alerts of a rule and the duration of their silence.
type SilenceAlerts struct {
	// For limits the silence; 0 ends it.
	For    time.Duration     `json:"for_ns"`
	Labels map[string]string `json:"labels,omitempty" doc:"Labels to match; by default all alerts of the rule"`
	Reason string            `json:"reason,omitempty" doc:"One-line reason"`
}

type alertRuleInput struct {
	Name cluster.AlertName `path:"name" doc:"The rule's name"`
}

type setAlertRuleInput struct {
	Name cluster.AlertName `path:"name" doc:"The rule's name"`
	Body SetAlertRule
}

type switchAlertRuleInput struct {
	Name cluster.AlertName `path:"name" doc:"The rule's name"`
	Body SwitchAlertRule
}

type silenceAlertsInput struct {
	Name cluster.AlertName `path:"name" doc:"The rule's name"`
	Body SilenceAlerts
}

func addAlertRoutes(t *rest.Table, s AlertService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/alerts", Name: "list-alerts",
		Summary: "List firing alerts and all alert rules", Rule: rest.OnCluster(cluster.RoleViewer),
	}, func(ctx context.Context, _ *noInput) (*AlertList, error) { return s.Alerts(ctx) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/alerts/rules/{name}", Name: "set-alert-rule",
		Summary: "Add or replace an alert rule", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *setAlertRuleInput) (*cluster.AlertRule, error) {
		return s.SetAlertRule(ctx, in.Name, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/alerts/rules/{name}", Name: "switch-alert-rule",
		Summary: "Enable or disable an alert rule", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *switchAlertRuleInput) (*cluster.AlertRule, error) {
		return s.SwitchAlertRule(ctx, in.Name, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/alerts/rules/{name}", Name: "remove-alert-rule",
		Summary: "Remove a custom alert rule", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *alertRuleInput) error {
		return s.RemoveAlertRule(ctx, in.Name)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/alerts/rules/{name}/silence", Name: "silence-alerts",
		Summary: "Silence an alert rule temporarily", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *silenceAlertsInput) (*cluster.Silence, error) {
		return s.SilenceAlerts(ctx, in.Name, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/alerts/rules/{name}/check", Name: "check-alert-rule",
		Summary: "Evaluate an alert rule without saving it", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *setAlertRuleInput) (*AlertCheck, error) {
		return s.CheckAlertRule(ctx, in.Name, in.Body)
	})
}

func alertRulePath(name cluster.AlertName, more ...string) string {
	return escapedPath("/v1/alerts/rules", append([]string{string(name)}, more...)...)
}

func (c *Client) Alerts(ctx context.Context) (*AlertList, error) {
	return rest.Call[*AlertList](ctx, c.rest, rest.Request{Path: "/v1/alerts"})
}

func (c *Client) SetAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*cluster.AlertRule, error) {
	return rest.Call[*cluster.AlertRule](ctx, c.rest, rest.Request{
		Method: http.MethodPut, Path: alertRulePath(name), Body: in,
	})
}

func (c *Client) SwitchAlertRule(ctx context.Context, name cluster.AlertName, in SwitchAlertRule) (*cluster.AlertRule, error) {
	return rest.Call[*cluster.AlertRule](ctx, c.rest, rest.Request{
		Method: http.MethodPatch, Path: alertRulePath(name), Body: in,
	})
}

func (c *Client) RemoveAlertRule(ctx context.Context, name cluster.AlertName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: alertRulePath(name)})
}

func (c *Client) SilenceAlerts(ctx context.Context, name cluster.AlertName, in SilenceAlerts) (*cluster.Silence, error) {
	return rest.Call[*cluster.Silence](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: alertRulePath(name, "silence"), Body: in,
	})
}

func (c *Client) CheckAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*AlertCheck, error) {
	return rest.Call[*AlertCheck](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: alertRulePath(name, "check"), Body: in,
	})
}

// AlertTargetService manages the channels that are notified of alerts.
type AlertTargetService interface {
	// AlertTargets lists the targets, without their secrets.
	AlertTargets(ctx context.Context) ([]AlertTargetInfo, error)
	// SetAlertTarget adds or replaces a target.
	SetAlertTarget(ctx context.Context, name cluster.TargetName, in SetAlertTarget) (*SavedAlertTarget, error)
	RemoveAlertTarget(ctx context.Context, name cluster.TargetName) error
	// TestAlertTargets sends a test message to one target, or to all if name is "", and returns their responses.
	TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]TargetAnswer, error)
}

// AlertTargetInfo is a target with its status.
type AlertTargetInfo struct {
	cluster.AlertTarget
	// Problem is the error of the last delivery, if any.
	Problem string `json:"problem,omitempty"`
}

// SetAlertTarget configures a target. Email uses the fields from To to Password; other kinds use URL.
type SetAlertTarget struct {
	Kind cluster.TargetKind `json:"kind" doc:"webhook, slack, teams, alertmanager or email"`
	URL  cluster.Redacted   `json:"url,omitempty" doc:"An http or https URL"`
	To   string             `json:"to,omitempty" doc:"Recipient address"`
	From string             `json:"from,omitempty" doc:"Sender address; defaults to the recipient"`
	SMTP string             `json:"smtp,omitempty" doc:"SMTP server as HOST:PORT, or as smtps://HOST:PORT for implicit TLS"`
	User string             `json:"user,omitempty" doc:"SMTP user name"`
	// Password is encrypted at rest, as is the URL.
	Password cluster.Redacted `json:"password,omitempty"`
	CA       string           `json:"ca,omitempty" doc:"CA certificates to trust instead of the system's, as PEM"`
	Deploys  bool             `json:"deploys,omitempty" doc:"Also send a message for each successful deployment"`
}

// SavedAlertTarget is a target as it was saved.
type SavedAlertTarget struct {
	cluster.AlertTarget
	// Key lets a webhook verify signatures. It is returned only once.
	Key string `json:"key,omitempty"`
	// Replaced is the kind and address of the previous target of this name, if any.
	Replaced string `json:"replaced,omitempty"`
}

// TargetAnswer is the result of sending a test message to a target.
type TargetAnswer struct {
	Target cluster.TargetName `json:"target"`
	Kind   cluster.TargetKind `json:"kind"`
	OK     bool               `json:"ok"`
	// Response is the target's response, or the error if there was none.
	Response string        `json:"answer"`
	Took     time.Duration `json:"took_ns"`
}

type alertTargetInput struct {
	Name cluster.TargetName `path:"name" doc:"The notification channel's name"`
}

type setAlertTargetInput struct {
	Name cluster.TargetName `path:"name" doc:"The notification channel's name"`
	Body SetAlertTarget
}

type testAlertTargetsInput struct {
	Body struct {
		Target cluster.TargetName `json:"target,omitempty" doc:"Notification channel to test; by default all"`
	}
}

func addAlertTargetRoutes(t *rest.Table, s AlertTargetService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/alerts/targets", Name: "list-alert-targets",
		Summary: "List notification channels", Rule: rest.OnCluster(cluster.RoleViewer),
	}, func(ctx context.Context, _ *noInput) ([]AlertTargetInfo, error) {
		return list(s.AlertTargets(ctx))
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/alerts/targets/{name}", Name: "set-alert-target",
		Summary: "Add or replace a notification channel", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *setAlertTargetInput) (*SavedAlertTarget, error) {
		return s.SetAlertTarget(ctx, in.Name, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/alerts/targets/{name}", Name: "remove-alert-target",
		Summary: "Remove a notification channel", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *alertTargetInput) error {
		return s.RemoveAlertTarget(ctx, in.Name)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/alerts/test", Name: "test-alert-targets",
		Summary: "Send a test notification and return the results", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *testAlertTargetsInput) ([]TargetAnswer, error) {
		return list(s.TestAlertTargets(ctx, in.Body.Target))
	})
}

func (c *Client) AlertTargets(ctx context.Context) ([]AlertTargetInfo, error) {
	return rest.Call[[]AlertTargetInfo](ctx, c.rest, rest.Request{Path: "/v1/alerts/targets"})
}

func (c *Client) SetAlertTarget(ctx context.Context, name cluster.TargetName, in SetAlertTarget) (*SavedAlertTarget, error) {
	return rest.Call[*SavedAlertTarget](ctx, c.rest,
		rest.Request{Method: http.MethodPut, Path: escapedPath("/v1/alerts/targets", string(name)), Body: in})
}

func (c *Client) RemoveAlertTarget(ctx context.Context, name cluster.TargetName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: escapedPath("/v1/alerts/targets", string(name))})
}

func (c *Client) TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]TargetAnswer, error) {
	in := testAlertTargetsInput{}.Body
	in.Target = name
	return rest.Call[[]TargetAnswer](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/alerts/test", Body: in})
}
