package datarollback

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// plan is a rollback in one state, with its preview and the command that begins it.
type plan struct {
	*Manager
	st      *cluster.State
	app     *cluster.App
	history history
	change  change
	preview *api.Preview
	begin   command.BeginDataRollback
	// needs has the data that is restored.
	needs []scheduler.Need
}

func (m *Manager) Preview(ctx context.Context, name cluster.AppName, in api.PreviewRequest) (*api.Preview, error) {
	if in.DataRollback == nil {
		return m.previews.Preview(ctx, name, in)
	}
	if in != (api.PreviewRequest{DataRollback: in.DataRollback}) {
		return nil, cluster.Invalid("request", "a preview needs exactly one change").WithHint("set only data_rollback")
	}
	p, err := m.plan(ctx, name, *in.DataRollback)
	if err != nil {
		return nil, err
	}
	diff, err := m.releases.DiffReleases(ctx, name, p.app.Current, p.preview.Data.To)
	if err != nil {
		return nil, err
	}
	p.preview.Commits = diff.Commits
	return p.preview, nil
}

// plan changes nothing, and returns each refusal that can be known in advance.
func (m *Manager) plan(ctx context.Context, name cluster.AppName, in api.DataRollback) (*plan, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	p := &plan{Manager: m, st: st, app: app, history: historyOf(st, name),
		begin: command.BeginDataRollback{By: m.By(ctx), App: name, ID: "preview", IfLatest: app.Latest}}
	if err := cmp.Or(command.Authorize(st, p.begin), command.CheckLevel(st, p.begin), p.checkApp()); err != nil {
		return nil, err
	}
	if x := st.BrokenBy(app, p.begin.At); x != nil && in.To == 0 && in.Before == 0 {
		in.Before = x.Release
	}
	if p.begin.To, p.change, err = p.history.choose(in.To, in.Before); err != nil {
		return nil, err
	}
	if err := p.planCode(ctx, in); err != nil {
		return nil, err
	}
	if err := p.planData(ctx, in); err != nil {
		return nil, err
	}
	if err := p.planRuns(); err != nil {
		return nil, err
	}
	if _, err := releaseplan.Simulate(st, p.begin); err != nil {
		return nil, err
	}
	p.addWarnings()
	p.preview.Data.ID = p.id(st)
	return p, nil
}

func (p *plan) checkApp() error {
	switch name := p.app.Name; {
	case p.app.Service != nil:
		return refused().Because("%s is a database", name).
			WithFix("name an app that uses it, or restore it alone", "paas databases restore %s --in-place --to 10m", name)
	case p.st.Temporary(p.app):
		return refused().Because("%s is temporary, so its databases have no backups", name).
			WithFix("roll back only the code", "paas rollback -a %s", name)
	case p.st.ActiveDeployment(name) != nil || p.app.DataRollback.Active():
		return cluster.Conflict("deploy_active", "app %s is being deployed or rolled back", name).
			WithDetails("wait for that, or cancel it", "paas deployments -a %s", name)
	}
	return nil
}

// id changes with everything that the user has confirmed, except the passing time. It reads the other apps of the
// databases from st.
func (p *plan) id(st *cluster.State) string {
	sum := sha256.New()
	_, _ = fmt.Fprintln(sum, p.app.Identity(), p.app.Current, p.app.Latest, p.begin.To, p.change.ID, p.begin.Keep) // never fails
	for _, run := range p.begin.Runs {
		_, _ = fmt.Fprintln(sum, run)
	}
	for _, v := range p.preview.Data.Volumes {
		if v.Stays == "" {
			_, _ = fmt.Fprintln(sum, v.Name, v.Moment.UnixMilli(), v.Kept, v.Others)
		}
	}
	for _, db := range p.preview.Data.Databases {
		_, _ = fmt.Fprintln(sum, db.Name, db.Moment.UnixMilli(), db.Kept)
		if db.Stays != "" {
			continue
		}
		for _, name := range st.LinkedTo(db.Name) {
			_, _ = fmt.Fprintln(sum, name)
			for _, c := range historyOf(st, name).changes {
				_, _ = fmt.Fprintln(sum, c.ID)
			}
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:8])
}

// planCode starts from the preview of a plain rollback.
func (p *plan) planCode(ctx context.Context, in api.DataRollback) (err error) {
	name, to := p.app.Name, p.begin.To
	code := &api.Preview{App: name}
	if to != p.app.Current {
		if code, err = p.previews.Preview(ctx, name, api.PreviewRequest{Rollback: &api.Rollback{To: to, KeepConfig: in.KeepConfig}}); err != nil {
			return err
		}
	}
	if len(code.Moves) > 0 {
		return refused().Because("%s", api.ToConfirm(code.Effects, code.Moves)).
			WithFix("confirm that in a rollback of the code first", "paas rollback %s -a %s", to, name)
	}
	for _, k := range code.Kept {
		p.begin.Keep = append(p.begin.Keep, k.Name)
	}
	code.Changes = slices.DeleteFunc(code.Changes, func(c api.PlanChange) bool { return c.Subject == "run" })
	code.Warnings = slices.DeleteFunc(code.Warnings, func(text string) bool {
		return text == api.WarningMigrationsStay || text == api.WarningDataStays
	})
	code.Release, code.Replaced = p.app.Latest+1, 0
	for t := range releaseplan.ProcessesOf(p.st, name, p.app.Current) {
		code.Replaced += p.app.Quantity(t)
	}
	code.Data = &api.DataPlan{To: to, Before: p.change.Release, Undo: api.DataRollback{To: p.app.Current, Before: code.Release}}
	p.preview = code
	return nil
}

func (p *plan) pointOf(db *cluster.App) (cluster.DataPoint, bool) {
	for _, point := range p.change.Data {
		if point.Database == db.Identity() {
			return point, true
		}
	}
	return cluster.DataPoint{Database: db.Identity()}, false
}

func (p *plan) candidates() (all []candidate, err error) {
	refs, err := datarefs.NewResolver(p.Plane, p.st, p.app)
	current, missing := p.st.Release(p.app.Name, p.app.Current)
	if err := cmp.Or(err, missing); err != nil {
		return nil, err
	}
	used, err := refs.Used(current)
	usedThen := used
	if then, pruned := p.st.Release(p.app.Name, p.change.Release); err == nil && pruned == nil {
		usedThen, err = refs.Used(then)
	}
	for _, db := range linkedDatabases(p.st, p.app) {
		_, recorded := p.pointOf(db)
		all = append(all, candidate{name: db.Name, cache: db.Service.Cache, log: hasLog(db), used: used[db.Name], recorded: recorded,
			idle: recorded && !usedThen[db.Name]})
	}
	return all, err
}

func (p *plan) planData(ctx context.Context, in api.DataRollback) error {
	all, err := p.candidates()
	if err != nil {
		return err
	}
	none := refused().WithFixes(cluster.FlagFix("name a linked database", "database=NAME"), cluster.Details("", "paas links -a %s", p.app.Name))
	for _, name := range in.Databases {
		if !slices.ContainsFunc(all, func(db candidate) bool { return db.name == name && !db.cache }) {
			return none.Because("%.60q is a cache, or is no database that %s is linked to", name, p.app.Name)
		}
	}
	for _, db := range all {
		entry := api.DatabaseRollback{Name: db.name, Stays: reasonToStay(db, all, p.change, in)}
		if entry.Stays == "" {
			if err := p.addDatabase(ctx, p.st.LookupApp(db.name), &entry); err != nil {
				return err
			}
		}
		p.preview.Data.Databases = append(p.preview.Data.Databases, entry)
	}
	p.preview.Downtime = "the app restarts"
	if len(p.begin.Points) > 0 {
		p.preview.Downtime = "the app and its databases restart"
	}
	if !p.change.SwapsData {
		p.preview.Downtime += " after the restore"
	}
	if err := p.planVolumes(ctx, in); err != nil {
		return err
	}
	if len(p.begin.Points) == 0 {
		return none.Because("%s uses no managed database or volume that can be rolled back", p.app.Name)
	}
	return nil
}

// addDatabase adds db to the command, and describes that in entry.
func (p *plan) addDatabase(ctx context.Context, db *cluster.App, entry *api.DatabaseRollback) error {
	point, recorded := p.pointOf(db)
	p.begin.Points = append(p.begin.Points, point)
	v, err := p.st.Volume(db.Name, db.Service.Volume())
	if err := cmp.Or(command.Authorize(p.st, p.begin), err); err != nil {
		return err
	}
	entry.Moment, entry.Kept = p.change.at(), p.st.KeptName(db, v.Name)
	entry.Others = slices.DeleteFunc(p.st.LinkedTo(db.Name), func(other cluster.AppName) bool {
		return other == p.app.Name || !p.visible(other)
	})
	switch {
	case !recorded:
		err = p.unrestorable(point, "that release did not record it; it was linked or upgraded later, or paas was")
	case p.change.SwapsData:
		err = p.checkKept(ctx, v, point)
	default:
		point.Moment, err = p.momentOf(ctx, db, point)
		if !hasLog(db) {
			entry.Moment = point.Moment
		}
		p.begin.Points[len(p.begin.Points)-1] = point
		if err == nil {
			err = p.config.Volumes.CheckAvailable(p.st, v)
		}
		if err == nil {
			err = p.checkRoom(v)
		}
	}
	entry.Behind = max(0, p.begin.At.Sub(entry.Moment))
	return err
}

// checkKept returns an error unless the kept volume of a point can replace v.
func (p *plan) checkKept(ctx context.Context, v *cluster.Volume, point cluster.DataPoint) error {
	kept := p.st.VolumeByID(v.App, point.Volume)
	if kept == nil || kept.Destroyed {
		return p.unrestorable(point, "the volume with that data was destroyed, or has been used again")
	}
	if err := p.config.Volumes.CheckAvailable(p.st, kept); err != nil || kept.Node == v.Node {
		return err
	}
	p.warn("volume %s is copied from node %s first, and stays there", kept.Name, control.NodeName(p.st, kept.Node))
	return cmp.Or(p.config.Volumes.CheckAvailable(p.st, v), p.reserveSpace(v, p.config.Volumes.VolumeBytes(ctx, kept)))
}

func (p *plan) unrestorable(point cluster.DataPoint, why string) error {
	owner := p.st.AppWithID(point.Database)
	list := "paas databases backups "
	if point.Files != "" {
		list = "paas volumes backups -a "
	}
	return refused().Because("%s cannot return to before %s (%s): %s", point.Describe(owner), p.change.Release, format.Second(p.change.at()), why).
		WithFixes(cluster.FlagFix("choose other data", "database=NAME"), cluster.FlagFix("or a volume", "volume=NAME"),
			cluster.NewFix("or see which times can be restored", "%s%s", list, owner.Name))
}

// momentOf returns the time in the backups of db to restore.
func (p *plan) momentOf(ctx context.Context, db *cluster.App, point cluster.DataPoint) (time.Time, error) {
	if point.Moment.IsZero() && hasLog(db) {
		point.Moment = p.change.at().Truncate(time.Millisecond)
		p.warn("%s did not respond before %s, so its moment is only as exact as the clocks of the nodes", db.Name, p.change.Release)
	}
	moment, err := p.config.Backups.Restorable(ctx, point)
	switch {
	case err != nil:
		return moment, p.unrestorable(point, control.FailureText(err))
	case !hasLog(db) && moment.Before(p.history.migratedAt(p.begin.To)):
		return moment, p.unrestorable(point, fmt.Sprintf("its last backup until then is older than the migrations of %s", p.begin.To))
	}
	return moment, nil
}

func (p *plan) checkRoom(v *cluster.Volume) error {
	size, err := p.config.Databases.RestoreNeeds(p.st, v)
	return cmp.Or(p.reserveSpace(v, size), err)
}

// reserveSpace returns an error unless a replacement of v fits on its node, along with all earlier ones.
func (p *plan) reserveSpace(v *cluster.Volume, sizeBytes int64) error {
	what := fmt.Sprintf("a second copy of %s's volume %s", v.App, v.Name)
	owner := p.st.LookupApp(v.App)
	isDatabase := owner != nil && owner.Service != nil
	p.needs = append(p.needs, scheduler.Need{For: what, On: v.Node, DiskBytes: sizeBytes, Headroom: isDatabase})
	if _, short := scheduler.Admit(p.st, p.config.Spaces, p.needs...); short != nil {
		return short.Refuse(refused())
	}
	return nil
}

func (p *plan) warn(text string, args ...any) {
	if line := fmt.Sprintf(text, args...); !slices.Contains(p.preview.Warnings, line) {
		p.preview.Warnings = append(p.preview.Warnings, line)
	}
}

func (p *plan) addWarnings() {
	if p.change.SwapsData {
		p.warn("this is an undo: it brings back the data that the rollback %s replaced", p.change.Release)
	}
	if kept := p.history.between(p.begin.To, p.change); len(kept) > 0 {
		p.warn("the data keeps the changes of %s, which the code of %s may not expect", strings.Join(kept, ", "), p.begin.To)
	}
	if p.history.first > p.begin.To+1 {
		p.warn("the data keeps any migrations between %s and %s, which are no longer recorded", p.begin.To, p.history.first)
	}
	if later := p.history.alternative(p.change); later != 0 {
		p.warn("if %s changed no data, keep more writes: %s", p.change.Release,
			api.DataRollback{To: p.begin.To, Before: later}.Command(p.app.Name))
	}
	for _, db := range p.preview.Data.Databases {
		if db.Stays == "" && p.st.LookupApp(db.Name).Pair != nil {
			p.warn("%s cannot fail over until its standby has copied the data again", db.Name)
		}
		if db.Stays == "" {
			p.warnOfOthers(db)
		}
	}
	for _, a := range p.st.ActiveRuns(p.app.Name, cluster.ProcessRun) {
		p.warn("the one-off command %s is stopped, and not started again", a.Instance())
	}
	p.warnOfVolumes()
	update := p.app.OwnUpdates().Last
	byFile := p.change.DataAt.IsZero() || len(p.begin.Runs) > 0 || update == nil || update.After+1 < p.change.Release
	if r, err := p.st.Release(p.app.Name, p.app.Current); err == nil && r.Declaration != nil && !p.change.SwapsData && byFile {
		p.warn("change the Compose file or its source too, or the next apply runs the migration again")
	}
}

func (p *plan) visible(app cluster.AppName) bool {
	return p.begin.Caller == nil || p.begin.Caller.Need(p.st, cluster.RoleViewer, app) == nil
}

func (p *plan) warnOfOthers(db api.DatabaseRollback) {
	since := func(c change) bool { return !c.repeats && c.at().After(db.Moment) }
	for _, other := range p.st.LinkedTo(db.Name) {
		name := string(other)
		if !p.visible(other) {
			name = "an app in which you have no role"
			p.warn("%s is linked to %s too: it keeps its code, and reconnects to that data", name, db.Name)
		}
		if other != p.app.Name && !p.undoesRunOf(other) && slices.ContainsFunc(historyOf(p.st, other).changes, since) {
			p.warn("%s has run a release command or an update since, whose changes to %s are undone too", name, db.Name)
		}
	}
}
