package api

import (
	"context"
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
	Fix     *cluster.Fix      `json:"fix,omitempty" doc:"The command with which the summary ends"`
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

var (
	listAlertsRoute = rest.Declare[noInput, *AlertList]("GET /v1/alerts", "list-alerts",
		"List firing alerts and all alert rules", rest.AgentsRead(rest.OnCluster(cluster.RoleViewer)))
	setAlertRuleRoute = rest.Declare[setAlertRuleInput, *cluster.AlertRule]("PUT /v1/alerts/rules/{name}",
		"set-alert-rule", "Add or replace an alert rule", rest.OnCluster(cluster.RoleOperator))
	switchAlertRuleRoute = rest.Declare[switchAlertRuleInput, *cluster.AlertRule]("PATCH /v1/alerts/rules/{name}",
		"switch-alert-rule", "Enable or disable an alert rule", rest.OnCluster(cluster.RoleOperator))
	removeAlertRuleRoute = rest.Declare[alertRuleInput, rest.NoContent]("DELETE /v1/alerts/rules/{name}",
		"remove-alert-rule", "Remove a custom alert rule", rest.OnCluster(cluster.RoleOperator))
	silenceAlertsRoute = rest.Declare[silenceAlertsInput, *cluster.Silence]("POST /v1/alerts/rules/{name}/silence",
		"silence-alerts", "Silence an alert rule temporarily", rest.OnCluster(cluster.RoleOperator))
	checkAlertRuleRoute = rest.Declare[setAlertRuleInput, *AlertCheck]("POST /v1/alerts/rules/{name}/check",
		"check-alert-rule", "Evaluate an alert rule without saving it", rest.OnCluster(cluster.RoleOperator))
)

func addAlertRoutes(t *rest.Table, s AlertService) {
	rest.Handle(t, listAlertsRoute, s.Alerts)
	rest.Handle(t, setAlertRuleRoute, s.SetAlertRule)
	rest.Handle(t, switchAlertRuleRoute, s.SwitchAlertRule)
	rest.Perform(t, removeAlertRuleRoute, s.RemoveAlertRule)
	rest.Handle(t, silenceAlertsRoute, s.SilenceAlerts)
	rest.Handle(t, checkAlertRuleRoute, s.CheckAlertRule)
}

func (c *Client) Alerts(ctx context.Context) (*AlertList, error) {
	return listAlertsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) SetAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*cluster.AlertRule, error) {
	return setAlertRuleRoute.Call(ctx, c.rest, setAlertRuleInput{name, in})
}

func (c *Client) SwitchAlertRule(ctx context.Context, name cluster.AlertName, in SwitchAlertRule) (*cluster.AlertRule, error) {
	return switchAlertRuleRoute.Call(ctx, c.rest, switchAlertRuleInput{name, in})
}

func (c *Client) RemoveAlertRule(ctx context.Context, name cluster.AlertName) error {
	return removeAlertRuleRoute.Send(ctx, c.rest, alertRuleInput{name})
}

func (c *Client) SilenceAlerts(ctx context.Context, name cluster.AlertName, in SilenceAlerts) (*cluster.Silence, error) {
	return silenceAlertsRoute.Call(ctx, c.rest, silenceAlertsInput{name, in})
}

func (c *Client) CheckAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*AlertCheck, error) {
	return checkAlertRuleRoute.Call(ctx, c.rest, setAlertRuleInput{name, in})
}
