package notify

import (
	"fmt"
	"strings"
	"time"

	"paas/cluster"
)

// Notification is one message to a target about alerts that began or resolved.
type Notification struct {
	Cluster cluster.ClusterID
	Domain  cluster.Hostname
	At      time.Time
	Begun   []*cluster.Alert
	Ended   []*cluster.Alert
	// Test marks a notification without alerts that a user sends to check delivery.
	Test bool
}

// webhookBody is the JSON body of a webhook request.
type webhookBody struct {
	Cluster cluster.ClusterID `json:"cluster"`
	Domain  cluster.Hostname  `json:"domain"`
	Test    bool              `json:"test,omitempty"`
	Text    string            `json:"text"`
	Alerts  []webhookAlert    `json:"alerts"`
}

type webhookAlert struct {
	ID       cluster.AlertID   `json:"id"`
	Status   string            `json:"status"` // "firing" or "ended"
	Rule     cluster.AlertName `json:"rule"`
	Severity cluster.Severity  `json:"severity"`
	Summary  string            `json:"summary"`
	Labels   map[string]string `json:"labels"`
	Since    time.Time         `json:"since"`
	Ended    *time.Time        `json:"ended,omitempty"`
}

func (n *Notification) webhookBody() webhookBody {
	h := webhookBody{Cluster: n.Cluster, Domain: n.Domain, Test: n.Test, Text: n.text(), Alerts: []webhookAlert{}}
	for _, a := range n.Begun {
		h.Alerts = append(h.Alerts, webhookAlert{a.ID, "firing", a.Rule, a.Severity, a.Summary, a.Labels, a.Since, nil})
	}
	for _, a := range n.Ended {
		h.Alerts = append(h.Alerts, webhookAlert{a.ID, "ended", a.Rule, a.Severity, a.Summary, a.Labels, a.Since, &a.Ended})
	}
	return h
}

// alertmanagerAlert is an alert in the format of Alertmanager's API.
type alertmanagerAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// alertmanagerTTL is how long Alertmanager keeps an alert firing without an update. Resolutions are sent explicitly.
const alertmanagerTTL = 30 * 24 * time.Hour

func (n *Notification) alertmanagerAlerts() []alertmanagerAlert {
	all := []alertmanagerAlert{}
	add := func(a *cluster.Alert, ends time.Time) {
		m := alertmanagerAlert{Labels: map[string]string{}, Annotations: map[string]string{"summary": a.Summary},
			StartsAt: a.Since, EndsAt: ends}
		for name, value := range a.Labels { // map order does not matter
			m.Labels[name] = value
		}
		m.Labels["alertname"], m.Labels["severity"], m.Labels["cluster"] = string(a.Rule), string(a.Severity), string(n.Cluster)
		all = append(all, m)
	}
	for _, a := range n.Begun {
		add(a, n.At.Add(alertmanagerTTL))
	}
	for _, a := range n.Ended {
		add(a, a.Ended)
	}
	if n.Test { // the test alert expires after a minute
		add(&cluster.Alert{Rule: "test", Severity: cluster.SeverityInfo, Summary: testText, Since: n.At}, n.At.Add(time.Minute))
	}
	return all
}

const testText = "This is a test notification from paas."

// subject returns a one-line summary.
func (n *Notification) subject() string {
	if n.Test {
		return "test notification"
	}
	first := append(append([]*cluster.Alert{}, n.Begun...), n.Ended...)[0]
	if len(n.Begun) == 0 {
		return "resolved: " + first.Summary + more(len(n.Ended)-1)
	}
	return first.Summary + more(len(n.Begun)-1)
}

func more(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (and %d more)", n)
}

// text returns the plain-text body, with one line for each alert.
func (n *Notification) text() string {
	var b strings.Builder
	if n.Test {
		b.WriteString(testText + "\n")
	}
	for _, a := range n.Begun {
		fmt.Fprintf(&b, "%s: %s\n", strings.ToUpper(string(a.Severity)), a.Summary)
	}
	for _, a := range n.Ended {
		fmt.Fprintf(&b, "resolved after %s: %s\n", a.Ended.Sub(a.Since).Round(time.Second), a.Summary)
	}
	fmt.Fprintf(&b, "cluster %s (%s)", n.Domain, n.Cluster)
	return b.String()
}
