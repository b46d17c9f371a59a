package alerts

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/observe/notify"
	"paas/store/command"
)

// maxCheckResults limits the alerts that CheckAlertRule returns.
const maxCheckResults = 20

func (a *Alerter) Alerts(ctx context.Context) (*api.AlertList, error) {
	st, err := a.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := &api.AlertList{Alerts: Firing(st), Rules: []api.AlertRuleInfo{}, Silences: []cluster.Silence{}}
	now := time.Now()
	for x := range st.Silences() {
		if now.Before(x.Until) {
			out.Silences = append(out.Silences, *x)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range st.AlertRules() {
		own, there := st.OwnAlertRule(r.Name)
		out.Rules = append(out.Rules, api.AlertRuleInfo{AlertRule: r, Own: there && own.Query != "", Problem: a.problems[r.Name]})
	}
	return out, nil
}

func ruleOf(name cluster.AlertName, in api.SetAlertRule) cluster.AlertRule {
	return cluster.AlertRule{Name: name, Query: in.Query, For: in.For,
		Severity: cmp.Or(in.Severity, cluster.SeverityWarning), Summary: in.Summary}
}

func (a *Alerter) CheckAlertRule(ctx context.Context, name cluster.AlertName, in api.SetAlertRule) (*api.AlertCheck, error) {
	r, out := ruleOf(name, in), &api.AlertCheck{Found: []api.FoundAlert{}}
	if err := r.Validate(); err != nil {
		return nil, err
	}
	found, err := a.conditions(ctx, r.Query, time.Now().UTC(), 0, alertsEvery)
	if err == nil {
		var unnamed error
		if out.UnknownMetrics, unnamed = a.metrics.UnknownMetrics(ctx, r.Query); unnamed != nil { // older servers do not support this query
			a.Log.Debug("failed to list metrics without data", "err", unnamed)
		}
	}
	if cluster.KindOf(err) == cluster.KindInvalid {
		return nil, err
	}
	if err != nil { // unavailable stores do not prevent saving a rule
		out.Problem = err.Error()
	}
	out.Total = len(found)
	for _, c := range found[:min(maxCheckResults, len(found))] {
		out.Found = append(out.Found, api.FoundAlert{Labels: c.Labels, Summary: c.Summary(&r), Fix: r.FixFor(c.Labels)})
	}
	return out, nil
}

func (a *Alerter) SetAlertRule(ctx context.Context, name cluster.AlertName, in api.SetAlertRule) (*cluster.AlertRule, error) {
	r := ruleOf(name, in)
	if err := r.Validate(); err != nil {
		return nil, err
	}
	back, step := scheduler.AlertSpan(&r)
	if _, err := a.conditions(ctx, r.Query, time.Now().UTC(), back, step); cluster.KindOf(err) == cluster.KindInvalid {
		return nil, err // other errors concern the stores, not the query
	}
	if _, err := a.Store.Propose(ctx, command.SetAlertRule{By: a.By(ctx), Rule: r}); err != nil {
		return nil, err
	}
	return &r, nil
}

func (a *Alerter) SwitchAlertRule(ctx context.Context, name cluster.AlertName, in api.SwitchAlertRule) (*cluster.AlertRule, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	if _, err := a.Store.Propose(ctx, command.SwitchAlertRule{By: a.By(ctx), Name: name, Off: in.Off}); err != nil {
		return nil, err
	}
	return a.Store.State().AlertRule(name)
}

func (a *Alerter) RemoveAlertRule(ctx context.Context, name cluster.AlertName) error {
	if err := name.Validate(); err != nil {
		return err
	}
	_, err := a.Store.Propose(ctx, command.RemoveAlertRule{By: a.By(ctx), Name: name})
	return err
}

func (a *Alerter) SilenceAlerts(ctx context.Context, name cluster.AlertName, in api.SilenceAlerts) (*cluster.Silence, error) {
	if in.For < 0 {
		return nil, cluster.Invalid("for", "a silence cannot last %v", in.For).
			WithFixes(cluster.FlagFix("for example", "for=2h"), cluster.FlagFix("to remove the silence", "for=0"))
	}
	by := a.By(ctx)
	x := cluster.Silence{Rule: name, Labels: in.Labels, Until: by.At.Add(in.For), By: by.Actor, Reason: in.Reason}
	if err := x.Validate(by.At); err != nil {
		return nil, err
	}
	if _, err := a.Store.Propose(ctx, command.SilenceAlerts{By: by, Silence: x}); err != nil {
		return nil, err
	}
	return &x, nil
}

// alertTargets manages the notification targets of alerts.
type alertTargets struct{ *notifier }

func (s alertTargets) AlertTargets(ctx context.Context) ([]api.AlertTargetInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []api.AlertTargetInfo
	for t := range st.AlertTargets() {
		info := api.AlertTargetInfo{AlertTarget: *t}
		if w := s.retries[t.Name]; w != nil {
			info.Problem = w.lastError
		}
		all = append(all, info)
	}
	return all, nil
}

func (s alertTargets) SetAlertTarget(ctx context.Context, name cluster.TargetName, in api.SetAlertTarget) (*api.SavedAlertTarget, error) {
	a := notify.Access{URL: in.URL.Reveal(), To: in.To, From: in.From, SMTP: in.SMTP, User: in.User,
		Password: in.Password.Reveal(), CA: in.CA}
	switch in.Kind {
	case cluster.TargetWebhook:
		a.Key = rand.Text()
	case cluster.TargetEmail:
		a.From = cmp.Or(a.From, a.To)
	}
	shown, err := a.Check(in.Kind)
	if err != nil {
		return nil, err
	}
	if u, err := url.Parse(a.URL); err == nil && u.Host != "" {
		if err := s.Guard(true).CheckLiteral(ctx, u); err != nil {
			return nil, cluster.Invalid("url", "notification channel %s was not added", name).Because("%s", err).WithHint("use another address")
		}
	}
	newer := in.Kind == cluster.TargetTeams || a.CA != "" || strings.Contains(a.SMTP, "://")
	if newer && !s.Store.State().Supports(cluster.LevelChannelOptions) {
		return nil, cluster.Conflict("upgrade", "notification channel %s was not added", name).
			Because("not all servers support Teams, --ca and smtps:// yet").WithHint("upgrade all servers, then try again")
	}
	plain, err := json.Marshal(a)
	if err != nil {
		return nil, fmt.Errorf("encode channel settings: %w", err)
	}
	sealed, err := s.Sealer.Seal(plain, TargetPurpose(name))
	if err != nil {
		return nil, err
	}
	by := s.By(ctx)
	t := cluster.AlertTarget{Name: name, Kind: in.Kind, Shown: shown, Access: sealed, CreatedAt: by.At, CreatedBy: by.Actor,
		Deploys: in.Deploys}
	if err := t.Validate(); err != nil {
		return nil, err
	}
	saved := &api.SavedAlertTarget{AlertTarget: t, Key: a.Key}
	if was, err := s.Store.State().AlertTarget(name); err == nil {
		saved.Replaced = string(was.Kind) + ", " + was.Shown
	}
	if _, err := s.Store.Propose(ctx, command.SetAlertTarget{By: by, Target: t}); err != nil {
		return nil, err
	}
	s.resetBackoff(name)
	return saved, nil
}

func (s alertTargets) RemoveAlertTarget(ctx context.Context, name cluster.TargetName) error {
	if err := name.Validate(); err != nil {
		return err
	}
	_, err := s.Store.Propose(ctx, command.RemoveAlertTarget{By: s.By(ctx), Name: name})
	return err
}

func (s alertTargets) TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]api.TargetAnswer, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	var targets []*cluster.AlertTarget
	for t := range st.AlertTargets() {
		if name == "" || t.Name == name {
			targets = append(targets, t)
		}
	}
	if len(targets) == 0 && name != "" {
		_, err := st.AlertTarget(name)
		return nil, err
	}
	if len(targets) == 0 {
		return nil, cluster.NotFound("alert_target", "no test was sent").Because("no notification channel is configured").
			WithFix("add one", "paas alerts targets add NAME --webhook URL")
	}
	out := make([]api.TargetAnswer, len(targets))
	var sending sync.WaitGroup
	for i, t := range targets {
		sending.Go(func() {
			l, began := s.notification(st, nil, nil), time.Now()
			l.Test = true
			ctx, cancel := sendContext(ctx)
			defer cancel()
			answer, err := s.send(ctx, t, l)
			if err != nil {
				answer = err.Error()
			} else {
				s.resetBackoff(t.Name)
			}
			out[i] = api.TargetAnswer{Target: t.Name, Kind: t.Kind, OK: err == nil, Response: answer, Took: time.Since(began)}
		})
	}
	sending.Wait()
	return out, nil
}
