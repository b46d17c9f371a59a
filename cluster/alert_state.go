package cluster

import (
	"iter"
	"slices"
	"strings"
	"time"
)

// AlertRules returns the effective rules, sorted by name: the default rules merged with the operators' rules.
func (s *State) AlertRules() []AlertRule {
	all := DefaultAlertRules()
	if s.Settings().FeatureLevel < LevelRecovery { // commands look rules up, and older servers must get the same result
		all = slices.DeleteFunc(all, func(r AlertRule) bool { return slices.Contains(recoveryAlertRules, r.Name) })
	}
	for own := range s.alertRules.all() {
		i := slices.IndexFunc(all, func(r AlertRule) bool { return r.Name == own.Name })
		switch {
		case own.Query == "" && i >= 0:
			all[i].Off = own.Off
		case own.Query != "" && i >= 0:
			all[i] = *own
		case own.Query != "":
			all = append(all, *own)
		}
	}
	slices.SortFunc(all, func(a, b AlertRule) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return all
}

// AlertRule returns the effective rule with the given name, or an Error of KindNotFound.
func (s *State) AlertRule(name AlertName) (*AlertRule, error) {
	var names []string
	for _, r := range s.AlertRules() {
		if r.Name == name {
			return &r, nil
		}
		names = append(names, string(r.Name))
	}
	e := NotFound("alert", "no alert rule %s", quote(string(name)))
	if near := Nearest(string(name), names); len(near) > 0 {
		e = e.Because("nearest: %s", strings.Join(near, ", "))
	}
	return nil, e.WithHint("list them with: paas alerts")
}

// OwnAlertRule returns a rule as operators stored it, without the defaults.
func (s *State) OwnAlertRule(name AlertName) (*AlertRule, bool) { return s.alertRules.get(name) }

// Alerts yields the firing alerts, and the resolved alerts for which a notification is pending.
func (s *State) Alerts() iter.Seq[*Alert] { return s.alerts.all() }

// Alert returns the alert with the given ID.
func (s *State) Alert(id AlertID) (*Alert, bool) { return s.alerts.get(id) }

// AlertTarget returns a target, or an Error of KindNotFound.
func (s *State) AlertTarget(name TargetName) (*AlertTarget, error) {
	if t, ok := s.alertTargets.get(name); ok {
		return t, nil
	}
	return nil, NotFound("alert_target", "no alert target %s", quote(string(name))).WithHint("list them with: paas alerts targets")
}

// AlertTargets yields all targets by name.
func (s *State) AlertTargets() iter.Seq[*AlertTarget] { return s.alertTargets.all() }

// Silences yields all silences, sorted by rule. Expired silences remain until the next PutSilence.
func (s *State) Silences() iter.Seq[*Silence] { return s.silences.all() }

// Silenced reports whether a silence matches a at the given time.
func (s *State) Silenced(a *Alert, now time.Time) bool {
	for x := range s.silences.all() {
		if x.covers(a, now) {
			return true
		}
	}
	return false
}

// Owes returns the notification about a that is pending for t, or NewsNone. A target that was notified of the start is
// always notified of the end, even during a silence. If the alert was resolved before the first notification, the
// target gets only NewsEnded.
func (s *State) Owes(a *Alert, t *AlertTarget, now time.Time) AlertNews {
	told := a.Told[t.Name]
	switch {
	case a.Firing() && told == NewsNone && !s.Silenced(a, now):
		return NewsBegun
	case a.Firing() || told == NewsEnded:
		return NewsNone
	case told == NewsBegun, t.CreatedAt.Before(a.Ended) && !s.Silenced(a, now):
		return NewsEnded
	}
	return NewsNone
}

// PutAlertRule stores an operator's rule.
func (d *Draft) PutAlertRule(r AlertRule) { d.s.alertRules = d.s.alertRules.set(r.Name, &r) }

// RemoveAlertRule removes an operator's rule. A default rule of the same name applies again.
func (d *Draft) RemoveAlertRule(name AlertName) { d.s.alertRules = d.s.alertRules.del(name) }

// PutAlert stores a, new or changed.
func (d *Draft) PutAlert(a Alert) { d.s.alerts = d.s.alerts.set(a.ID, &a) }

// ForgetAlerts removes the resolved alerts that have no pending notification.
func (d *Draft) ForgetAlerts(now time.Time) {
	s := d.State()
	for a := range s.alerts.all() {
		owed := a.Firing()
		for t := range s.alertTargets.all() {
			owed = owed || s.Owes(a, t, now) != NewsNone
		}
		if !owed {
			d.s.alerts = d.s.alerts.del(a.ID)
		}
	}
}

// PutAlertTarget stores t, new or changed.
func (d *Draft) PutAlertTarget(t AlertTarget) { d.s.alertTargets = d.s.alertTargets.set(t.Name, &t) }

// RemoveAlertTarget removes a target and the records of its notifications.
func (d *Draft) RemoveAlertTarget(name TargetName) {
	d.s.alertTargets = d.s.alertTargets.del(name)
	for a := range d.State().alerts.all() {
		if a.Told[name] != NewsNone {
			changed := *a
			changed.Told = CloneConfig(a.Told)
			delete(changed.Told, name)
			d.PutAlert(changed)
		}
	}
}

// PutSilence stores x, replacing any silence with the same rule and labels. It also removes expired silences.
func (d *Draft) PutSilence(x Silence, now time.Time) {
	d.s.silences = d.s.silences.set(x.key(), &x)
	for old := range d.State().silences.all() {
		if !now.Before(old.Until) {
			d.s.silences = d.s.silences.del(old.key())
		}
	}
}
