package alerts

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/observe/notify"
)

const (
	// excerptWait is how long an alert waits for the excerpt of its failure, which is stored a moment after it.
	excerptWait = 6 * time.Second
	// retryWait is how long the alert of a failed deployment waits for the result of the next one, if that has begun.
	retryWait = 2 * time.Minute
	// rollbackAlertTime is the time in the queries of release-crashed and release-worse.
	rollbackAlertTime = time.Hour
)

// stateRules are the built-in rules whose conditions are read from the state. Their queries give the same result, but
// metrics lag: they would report a failure late, and still report it when it is over.
var stateRules = []cluster.AlertName{cluster.AlertDeployFailed, cluster.AlertReleaseCrashed, cluster.AlertReleaseWorse,
	cluster.AlertJobFailed, cluster.AlertBackupDamaged}

// readsState reports whether a rule is one of stateRules, and no operator has replaced its query.
func readsState(st *cluster.State, rule cluster.AlertName) bool {
	return slices.Contains(stateRules, rule) && isBuiltIn(st, rule)
}

// failure is a condition of one of stateRules.
type failure struct {
	rule   cluster.AlertName
	labels map[string]string
	at     time.Time
	// wait is the time after which its alert may fire. If limit is not zero, the alert resolves after that time.
	wait, limit time.Duration
	detail      notify.Detail
	excerpt     *cluster.Secret
}

func (f failure) causes(a *cluster.Alert) bool {
	return a.Rule == f.rule && maps.Equal(a.Labels, f.labels)
}

// failuresOf returns the failed deployment and the failed jobs of an app.
func failuresOf(st *cluster.State, app *cluster.App) (all []failure, found bool) {
	if st.Temporary(app) || app.Destroying {
		return nil, false
	}
	all = deployFailures(st, app)
	for _, job := range st.FailedJobs(app) {
		f := failure{rule: cluster.AlertJobFailed, labels: map[string]string{"app": string(app.Name), "process": string(job.Name)},
			at: job.Run.RecordedAt, excerpt: job.Run.SealedExcerpt, detail: releaseDetail(st, app.Name, job.Run.Release)}
		f.detail.Title, f.detail.Reason = fmt.Sprintf("job %s of %s failed", job.Name, app.Name), job.Run.Reason
		if f.excerpt == nil {
			f.wait = excerptWait
		}
		all = append(all, f)
	}
	return all, len(all) > 0
}

// deployFailures returns the conditions of the rules for failed deployments. All describe the newest failure.
func deployFailures(st *cluster.State, app *cluster.App) (all []failure) {
	f, x := newestDeployFailure(st, app)
	if f == nil {
		return nil
	}
	f.labels = map[string]string{"app": string(app.Name)}
	if st.ActiveDeployment(app.Name) != nil {
		f.wait = retryWait
	}
	if app.Service == nil { // a database reverts a change with which it does not start
		f.rule = cluster.AlertDeployFailed
		all = append(all, *f)
	}
	if x == nil || x.Failure == nil {
		return all
	}
	f.rule = map[string]cluster.AlertName{cluster.CodeRelapsed: cluster.AlertReleaseCrashed,
		cluster.CodeCanaryErrors: cluster.AlertReleaseWorse, cluster.CodeCanarySlow: cluster.AlertReleaseWorse}[x.Failure.Code]
	if f.rule != "" {
		f.limit = rollbackAlertTime
		all = append(all, *f)
	}
	return all
}

// newestDeployFailure returns the newest change that is still wanted and has failed since the last successful deployment,
// or nil. It also returns the deployment, if the change got that far.
func newestDeployFailure(st *cluster.State, app *cluster.App) (newest *failure, failed *cluster.Deployment) {
	open, at := st.OpenFailures(app.Name), "/apps/"+string(app.Name)
	for _, x := range open.Deployments {
		newest, failed = &failure{at: x.FinishedAt, excerpt: x.SealedExcerpt, detail: releaseDetail(st, app.Name, x.Release)}, x
		newest.detail.Title = fmt.Sprintf("%s %s %s", app.Name, x.Release, x.FailureText())
		newest.detail.Page = deploymentPage(app.Name, string(x.ID))
		if x.Failure != nil {
			newest.detail.Reason = x.Failure.Message
		}
		if x.SealedExcerpt == nil {
			newest.wait = excerptWait
		}
	}
	consider := func(f failure) {
		if newest == nil || f.at.After(newest.at) {
			newest, failed = &f, nil
		}
	}
	for _, b := range open.Builds {
		d := commitDetail(b.Commit, b.CommitInfo)
		d.Title, d.Reason, d.Page = "the build of "+string(app.Name)+" failed", b.Failure, deploymentPage(app.Name, string(b.ID))
		if b.Cause == cluster.CauseRehearsal {
			d.Title = "the rehearsal of " + string(app.Name) + " failed"
		}
		consider(failure{at: b.FinishedAt, excerpt: b.SealedExcerpt, detail: d})
	}
	if app.Source == nil || app.Source.Last == nil {
		return newest, failed
	}
	if c := app.Source.Last; c.State == cluster.CommitFailed && c.Build == "" && !c.At.Before(open.Since) { // before its build
		d := commitDetail(c.Commit, c.Info)
		d.Title, d.Reason = "a commit of "+string(app.Name)+" was not deployed", c.Reason
		d.Page = cluster.Page{Path: at + "/source", Action: "View source"}
		consider(failure{at: c.At, detail: d})
	}
	return newest, failed
}

// deploymentPage takes the ID of a deployment or of its build.
func deploymentPage(app cluster.AppName, id string) cluster.Page {
	return cluster.Page{Path: fmt.Sprintf("/apps/%s/deploys/%s", app, id), Action: "View deployment"}
}

func commitDetail(hash string, info *cluster.CommitInfo) notify.Detail {
	if info == nil {
		return notify.Detail{Commit: hash}
	}
	return notify.Detail{Commit: hash, Subject: info.Subject}
}

// releaseDetail returns a Detail with the commit of a release, if that is still known.
func releaseDetail(st *cluster.State, app cluster.AppName, v cluster.ReleaseVersion) notify.Detail {
	r, err := st.Release(app, v)
	if err != nil {
		return notify.Detail{}
	}
	return commitDetail(r.Commit, r.CommitInfo)
}

// backupFailures returns the damaged backups of all apps.
func backupFailures(st *cluster.State) (all []failure) {
	damaged := st.DamagedBackups()
	for _, name := range slices.Sorted(maps.Keys(damaged)) {
		app := st.LookupApp(name)
		if app != nil && st.Temporary(app) {
			continue
		}
		for _, b := range damaged[name] {
			f := failure{rule: cluster.AlertBackupDamaged, labels: map[string]string{"app": string(name), "volume": string(b.Volume)},
				at: b.At, detail: notify.Detail{Reason: b.Reason}}
			if app != nil && app.Service != nil {
				f.detail.Title = fmt.Sprintf("the backup of database %s failed its restore test", name)
			}
			all = append(all, f)
		}
	}
	return all
}

// failureBehind returns the failure for which an alert of stateRules fires. ok is false once it is over.
func failureBehind(st *cluster.State, a *cluster.Alert) (f failure, ok bool) {
	var all []failure
	app := st.LookupApp(a.App())
	if a.Rule == cluster.AlertBackupDamaged {
		all = backupFailures(st)
	} else if app != nil {
		all, _ = failuresOf(st, app)
	}
	i := slices.IndexFunc(all, func(f failure) bool { return f.causes(a) })
	if i < 0 {
		return failure{}, false
	}
	return all[i], true
}

// stateFindings returns the findings of stateRules.
func (a *Alerter) stateFindings(st *cluster.State, rules []cluster.AlertRule, now time.Time) (all []scheduler.Finding) {
	failures := append(slices.Concat(slices.Collect(a.failures.Values(st))...), backupFailures(st)...)
	active := firing(st)
	for _, r := range rules {
		if r.Off || !readsState(st, r.Name) {
			continue
		}
		found := scheduler.Finding{Rule: r, Step: alertsEvery, Measured: []bool{true}}
		for _, f := range failures {
			age := now.Sub(f.at)
			if f.rule != r.Name || f.limit > 0 && age >= f.limit {
				continue
			}
			due := f.wait == 0 || age.Abs() >= f.wait // a wrong clock may have dated it in the future
			if due || slices.ContainsFunc(active, f.causes) {
				found.Series = append(found.Series, scheduler.Condition{Labels: f.labels, Held: []bool{true}, Value: 1})
			}
		}
		all = append(all, found)
	}
	return all
}
