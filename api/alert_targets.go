package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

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
// Telegram needs To and Password instead, and takes the URL of another Bot API server. ntfy takes User and Password.
type SetAlertTarget struct {
	Kind cluster.TargetKind `json:"kind" doc:"webhook, slack, teams, telegram, ntfy, alertmanager, email or heartbeat"`
	URL  cluster.Redacted   `json:"url,omitempty" doc:"An http or https URL"`
	To   string             `json:"to,omitempty" doc:"Recipient address, or Telegram chat"`
	From string             `json:"from,omitempty" doc:"Sender address; defaults to the recipient"`
	SMTP string             `json:"smtp,omitempty" doc:"SMTP server as HOST:PORT, or as smtps://HOST:PORT for implicit TLS"`
	User string             `json:"user,omitempty" doc:"SMTP or ntfy user name"`
	// Password is encrypted at rest, as is the URL.
	Password cluster.Redacted `json:"password,omitempty" doc:"Password, or the token of a Telegram bot or of ntfy"`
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

var (
	listAlertTargetsRoute = rest.Declare[noInput, []AlertTargetInfo]("GET /v1/alerts/targets", "list-alert-targets",
		"List notification channels", rest.OnCluster(cluster.RoleViewer))
	setAlertTargetRoute = rest.Declare[setAlertTargetInput, *SavedAlertTarget]("PUT /v1/alerts/targets/{name}",
		"set-alert-target", "Add or replace a notification channel", rest.OnCluster(cluster.RoleOperator))
	removeAlertTargetRoute = rest.Declare[alertTargetInput, rest.NoContent]("DELETE /v1/alerts/targets/{name}",
		"remove-alert-target", "Remove a notification channel", rest.OnCluster(cluster.RoleOperator))
	testAlertTargetsRoute = rest.Declare[testAlertTargetsInput, []TargetAnswer]("POST /v1/alerts/test",
		"test-alert-targets", "Send a test notification and return the results", rest.OnCluster(cluster.RoleOperator))
)

func addAlertTargetRoutes(t *rest.Table, s AlertTargetService) {
	rest.Handle(t, listAlertTargetsRoute, s.AlertTargets)
	rest.Handle(t, setAlertTargetRoute, s.SetAlertTarget)
	rest.Perform(t, removeAlertTargetRoute, s.RemoveAlertTarget)
	rest.Handle(t, testAlertTargetsRoute, func(ctx context.Context, in *testAlertTargetsInput) ([]TargetAnswer, error) {
		return s.TestAlertTargets(ctx, in.Body.Target)
	})
}

func (c *Client) AlertTargets(ctx context.Context) ([]AlertTargetInfo, error) {
	return listAlertTargetsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) SetAlertTarget(ctx context.Context, name cluster.TargetName, in SetAlertTarget) (*SavedAlertTarget, error) {
	return setAlertTargetRoute.Call(ctx, c.rest, setAlertTargetInput{name, in})
}

func (c *Client) RemoveAlertTarget(ctx context.Context, name cluster.TargetName) error {
	return removeAlertTargetRoute.Send(ctx, c.rest, alertTargetInput{name})
}

func (c *Client) TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]TargetAnswer, error) {
	var in testAlertTargetsInput
	in.Body.Target = name
	return testAlertTargetsRoute.Call(ctx, c.rest, in)
}
