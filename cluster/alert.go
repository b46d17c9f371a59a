package cluster

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"paas/cluster/radix"
)

type (
	// AlertName names an alert rule.
	AlertName string
	// AlertID identifies one firing of a rule: 16 lower-case hex digits.
	AlertID string
	// TargetName names an alert target.
	TargetName string
	// Severity is the urgency of an alert.
	Severity string
	// TargetKind is the protocol of an alert target.
	TargetKind string
)

// The severities, most urgent first.
const (
	SeverityCritical Severity = "critical" // something is broken, or soon will be
	SeverityWarning  Severity = "warning"  // needs attention today
	SeverityInfo     Severity = "info"     // it can wait
)

// The kinds of targets.
const (
	TargetWebhook      TargetKind = "webhook"      // JSON, signed
	TargetSlack        TargetKind = "slack"        // {"text": …}, which many chat services accept
	TargetEmail        TargetKind = "email"        // SMTP
	TargetAlertmanager TargetKind = "alertmanager" // API version 2
	TargetTeams        TargetKind = "teams"        // an Adaptive Card, for a workflow of Microsoft Teams
	TargetTelegram     TargetKind = "telegram"     // a message of a bot
	TargetNtfy         TargetKind = "ntfy"         // a message to a topic
	TargetHeartbeat    TargetKind = "heartbeat"    // a GET request every minute, and no alerts
)

const (
	// maxAlertFor limits AlertRule.For, because each evaluation queries that whole period.
	maxAlertFor = 24 * time.Hour
	// maxSilence limits the length of a silence. A rule that is never wanted should be turned off.
	maxSilence = 90 * 24 * time.Hour
	// maxAlertQuery bounds a query, in bytes.
	maxAlertQuery = 4000
)

// Alert is one firing of a rule. It is kept until every target has been notified of its start and its end.
type Alert struct {
	ID       AlertID           `json:"id"`
	Rule     AlertName         `json:"rule"`
	Labels   map[string]string `json:"labels"`
	Severity Severity          `json:"severity"`
	Summary  string            `json:"summary"`
	Since    time.Time         `json:"since"`
	Ended    time.Time         `json:"ended,omitzero"` // zero while the condition lasts
	// Fix has the command with which Summary ends, if any. It is nil below LevelCauses.
	Fix *Fix `json:"fix,omitempty"`
	// Notified records the last notification that each target received.
	Notified map[TargetName]NotificationKind `json:"told,omitempty"`
}

// NotificationKind is the kind of a notification about an alert.
type NotificationKind uint8

// The kinds of notifications. The zero value means none.
const (
	NotifyNone     NotificationKind = iota
	NotifyFiring                    // the alert fires
	NotifyResolved                  // the alert is resolved
)

var notificationKindNames = []string{"nothing", "begun", "ended"}

func (n NotificationKind) String() string               { return enumName(notificationKindNames, n) }
func (n NotificationKind) MarshalText() ([]byte, error) { return []byte(n.String()), nil }
func (n *NotificationKind) UnmarshalText(b []byte) error {
	return enumParse("notification kind", notificationKindNames, n, b)
}

// AlertTarget is a notification channel for alerts.
type AlertTarget struct {
	Name TargetName `json:"name"`
	Kind TargetKind `json:"kind"`
	// Shown is the part of the address that is safe to display: the host of a URL, or an email address.
	Shown string `json:"address"`
	// Access holds the encrypted address and credentials.
	Access    Secret    `json:"access"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// Deploys adds a message for each successful deployment. DeploysNotified is the last
	// Deployment.SucceededIndex that needs none any more.
	Deploys         bool   `json:"deploys,omitempty"`
	DeploysNotified uint64 `json:"-" cbor:"deploys_notified,omitempty"`
}

// Silence suppresses notifications of new alerts.
type Silence struct {
	Rule AlertName `json:"rule"`
	// Labels restricts the silence to alerts with these labels. If empty, it matches all alerts of the rule.
	Labels map[string]string `json:"labels,omitempty"`
	Until  time.Time         `json:"until"`
	By     string            `json:"by"`
	// Reason is an optional one-line comment.
	Reason string `json:"reason,omitempty"`
}

// Validate checks that n is a valid rule name.
func (n AlertName) Validate() error {
	if !processTypeRE().MatchString(string(n)) {
		return Invalid("alert", "alert name %s is not valid", Quote(string(n))).
			Because("it must start with a letter and contain only lower-case letters, digits and hyphens").
			WithFix("list the rules", "paas alerts")
	}
	return nil
}

// Validate checks that n is a valid target name.
func (n TargetName) Validate() error {
	if !processTypeRE().MatchString(string(n)) {
		return Invalid("alert_target", "channel name %s is not valid", Quote(string(n))).
			Because("it must start with a letter and contain only lower-case letters, digits and hyphens").
			WithFix("list the notification channels", "paas alerts targets")
	}
	return nil
}

// Validate checks that k is a known kind.
func (k TargetKind) Validate() error {
	kinds := []TargetKind{TargetWebhook, TargetSlack, TargetEmail, TargetAlertmanager, TargetTeams, TargetTelegram, TargetNtfy,
		TargetHeartbeat}
	if !slices.Contains(kinds, k) {
		return Invalid("target_kind", "unknown channel kind %s", Quote(string(k))).Because("valid values: %v", kinds)
	}
	return nil
}

// Severities returns all severities, most urgent first.
func Severities() []Severity { return []Severity{SeverityCritical, SeverityWarning, SeverityInfo} }

// GetsAlerts reports whether t is notified of alerts.
func (t *AlertTarget) GetsAlerts() bool { return t.Kind != TargetHeartbeat }

// Validate checks the target's fields.
func (t *AlertTarget) Validate() error {
	if err := t.Name.Validate(); err != nil {
		return err
	}
	if err := t.Kind.Validate(); err != nil {
		return err
	}
	if len(t.Access.Box) == 0 {
		return Invalid("target", "notification channel %s has no address", t.Name)
	}
	if t.Deploys && t.Kind == TargetAlertmanager {
		return Invalid("target", "notification channel %s cannot get deploy messages", t.Name).
			Because("Alertmanager accepts only alerts").WithoutFlag("deploys")
	}
	if t.Deploys && !t.GetsAlerts() {
		return Invalid("target", "notification channel %s cannot get deploy messages", t.Name).
			Because("a heartbeat has no content").WithoutFlag("deploys")
	}
	return ValidateLine("address", t.Shown)
}

// Validate checks the silence's fields, and its length counted from now.
func (s *Silence) Validate(now time.Time) error {
	if err := s.Rule.Validate(); err != nil {
		return err
	}
	if s.Until.Sub(now) > maxSilence {
		return Invalid("for", "a silence can last at most %d days", int(maxSilence.Hours()/24)).
			WithFix("turn the rule off", "paas alerts off %s", s.Rule)
	}
	if s.Reason != "" {
		if err := ValidateLine("reason", s.Reason); err != nil {
			return err
		}
	}
	if len(s.Labels) > 20 {
		return Invalid("label", "a silence cannot match %d labels", len(s.Labels)).Because("the limit is 20")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		if !labelNameRE().MatchString(name) || len(s.Labels[name]) > maxLine || !utf8.ValidString(s.Labels[name]) {
			return Invalid("label", "label %s is not valid", Quote(name)).
				WithFix("use the form node=h4; list the labels of active alerts", "paas alerts")
		}
	}
	return nil
}

// labelNameRE matches the name of a metric label.
var labelNameRE = Pattern(`^[a-zA-Z_][a-zA-Z0-9_]{0,62}$`)

// covers reports whether s matches a and has not expired.
func (s *Silence) covers(a *Alert, now time.Time) bool {
	if s.Rule != a.Rule || !now.Before(s.Until) {
		return false
	}
	for name, value := range s.Labels { // all of them: order does not matter
		if a.Labels[name] != value {
			return false
		}
	}
	return true
}

// key identifies a silence. A new silence replaces an old one with the same rule and labels.
func (s *Silence) key() string { return string(s.Rule) + "/" + LabelText(s.Labels) }

// LabelText formats labels, sorted by name: "app=blog process=web".
func LabelText(labels map[string]string) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, name+"="+labels[name])
	}
	return strings.Join(all, " ")
}

// Firing reports whether a's condition lasts.
func (a *Alert) Firing() bool { return a.Ended.IsZero() }

// CompareAlerts orders alerts by severity, most urgent first, and then by age, oldest first.
func CompareAlerts(a, b *Alert) int {
	return cmp.Or(cmp.Compare(slices.Index(Severities(), a.Severity), slices.Index(Severities(), b.Severity)),
		a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
}

// Alerts yields the firing alerts, and the resolved alerts for which a notification is pending.
func (s *State) Alerts() iter.Seq[*Alert] { return radix.Values(s.alerts) }

// Alert returns the alert with the given ID.
func (s *State) Alert(id AlertID) (*Alert, bool) { return radix.Get(s.alerts, id) }

// AlertTarget returns a target, or an Error of KindNotFound.
func (s *State) AlertTarget(name TargetName) (*AlertTarget, error) {
	if t, ok := radix.Get(s.alertTargets, name); ok {
		return t, nil
	}
	return nil, NotFound("alert_target", "no notification channel %s", Quote(string(name))).
		WithFix("list them", "paas alerts targets")
}

// AlertTargets yields all targets by name.
func (s *State) AlertTargets() iter.Seq[*AlertTarget] { return radix.Values(s.alertTargets) }

// Silences yields all silences, sorted by rule. Expired silences remain until the next PutSilence.
func (s *State) Silences() iter.Seq[*Silence] { return radix.Values(s.silences) }

// silenced reports whether a silence matches a at the given time.
func (s *State) silenced(a *Alert, now time.Time) bool {
	for x := range radix.Values(s.silences) {
		if x.covers(a, now) {
			return true
		}
	}
	return false
}

// PendingNotification returns the notification about a that is pending for t, or NotifyNone. A target that was notified
// of the start is always notified of the end, even during a silence. If the alert was resolved before the first
// notification, the target gets only NotifyResolved.
func (s *State) PendingNotification(a *Alert, t *AlertTarget, now time.Time) NotificationKind {
	told := a.Notified[t.Name]
	switch {
	case !t.GetsAlerts():
		return NotifyNone
	case a.Firing() && told == NotifyNone && !s.silenced(a, now):
		return NotifyFiring
	case a.Firing() || told == NotifyResolved:
		return NotifyNone
	case told == NotifyFiring, t.CreatedAt.Before(a.Ended) && !s.silenced(a, now):
		return NotifyResolved
	}
	return NotifyNone
}

// PutAlert stores a, new or changed.
func (d *Draft) PutAlert(a Alert) { radix.Set(&d.s.alerts, a.ID, &a) }

// ForgetAlerts removes the resolved alerts that have no pending notification.
func (d *Draft) ForgetAlerts(now time.Time) {
	s := d.State()
	for a := range radix.Values(s.alerts) {
		owed := a.Firing()
		for t := range radix.Values(s.alertTargets) {
			owed = owed || s.PendingNotification(a, t, now) != NotifyNone
		}
		if !owed {
			radix.Delete(&d.s.alerts, a.ID)
		}
	}
}

// PutAlertTarget stores t, new or changed.
func (d *Draft) PutAlertTarget(t AlertTarget) { radix.Set(&d.s.alertTargets, t.Name, &t) }

// RemoveAlertTarget removes a target and the records of its notifications.
func (d *Draft) RemoveAlertTarget(name TargetName) {
	radix.Delete(&d.s.alertTargets, name)
	for a := range radix.Values(d.State().alerts) {
		if a.Notified[name] != NotifyNone {
			changed := *a
			changed.Notified = CloneConfig(a.Notified)
			delete(changed.Notified, name)
			d.PutAlert(changed)
		}
	}
}

// PutSilence stores x, replacing any silence with the same rule and labels. It also removes expired silences.
func (d *Draft) PutSilence(x Silence, now time.Time) {
	radix.Set(&d.s.silences, x.key(), &x)
	for old := range radix.Values(d.State().silences) {
		if !now.Before(old.Until) {
			radix.Delete(&d.s.silences, old.key())
		}
	}
}
