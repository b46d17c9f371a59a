package cluster

import (
	"iter"
	"slices"
	"strings"
	"time"
)

// AlertRules returns the rules that count, by name: the operators' own and, where they said
// nothing, the default ones.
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

// AlertRule returns the rule of that name that counts, or an Error of KindNotFound.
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

// OwnAlertRule returns what operators said of a rule.
func (s *State) OwnAlertRule(name AlertName) (*AlertRule, bool) { return s.alertRules.get(name) }

// Alerts yields the alerts that fire, and those whose end a target has yet to be told.
func (s *State) Alerts() iter.Seq[*Alert] { return s.alerts.all() }

// Alert returns one of them.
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

// Silences yields all silences by rule, those that are over included until the next change.
func (s *State) Silences() iter.Seq[*Silence] { return s.silences.all() }

// Silenced reports whether new alerts like a are kept from targets at a time.
func (s *State) Silenced(a *Alert, now time.Time) bool {
	for x := range s.silences.all() {
		if x.covers(a, now) {
			return true
		}
	}
	return false
}

// Owes says what a target has yet to be told of a: NewsNone is nothing. Who was told of a
// beginning is told of the end, silence or not. An alert that ended before a target could
// be told of its beginning is told as ended, once.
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

// PutAlertRule stores what operators say of a rule.
func (d *Draft) PutAlertRule(r AlertRule) { d.s.alertRules = d.s.alertRules.set(r.Name, &r) }

// RemoveAlertRule drops what operators said of a rule; a default one is as it was.
func (d *Draft) RemoveAlertRule(name AlertName) { d.s.alertRules = d.s.alertRules.del(name) }

// PutAlert stores a, new or changed.
func (d *Draft) PutAlert(a Alert) { d.s.alerts = d.s.alerts.set(a.ID, &a) }

// ForgetAlerts drops the alerts that ended and that no target has to be told of any more.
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

// RemoveAlertTarget drops a target, and what it was told.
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

// PutSilence stores x in the place of one with the same rule and labels, and drops those
// that are over.
func (d *Draft) PutSilence(x Silence, now time.Time) {
	d.s.silences = d.s.silences.set(x.key(), &x)
	for old := range d.State().silences.all() {
		if !now.Before(old.Until) {
			d.s.silences = d.s.silences.del(old.key())
		}
	}
}
