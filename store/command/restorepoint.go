package command

import (
	"slices"
	"time"

	"paas/cluster"
)

// maxMigrationLead is how long after the start of a migration service a dependent release still belongs to it. It allows
// for a long migration and a build.
const maxMigrationLead = 6 * time.Hour

// RecordRestorePoint replaces the restore point of the deployment of a migration service, which is about to run. It is
// refused while data of that point is being rolled back, which would lose the migration.
type RecordRestorePoint struct {
	By
	Deployment cluster.DeploymentID
	Point      cluster.RestorePoint
}

func (c RecordRestorePoint) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Deployment(c.Deployment)
	if err != nil {
		return Outcome{}, err
	}
	for _, p := range c.Point.Data {
		if owner := d.State().AppWithID(p.Database); owner != nil && isRolledBack(d.State(), owner) {
			return Outcome{}, cluster.Conflict("deploy_active", "%s is being rolled back", p.Describe(owner)).
				WithDetails("wait for that", "paas events -a %s", owner.Name)
		}
	}
	if found.SwapsData { // its points are needed for the undo
		return Outcome{}, errUnchanged
	}
	x := *found
	x.DataAt, x.Data = c.Point.At, c.Point.Data
	d.PutDeployment(x)
	return Outcome{}, nil
}

// adoptRestorePoints gives a new deployment, if it exists, the point own, or else those of its migration services.
func adoptRestorePoints(d *cluster.Draft, id cluster.DeploymentID, own *cluster.RestorePoint) {
	found, err := d.State().Deployment(id)
	if err != nil {
		return
	}
	x, all := *found, migrationPoints(d.State(), found)
	if own != nil {
		all = []cluster.RestorePoint{*own}
	}
	if len(all) == 0 {
		return
	}
	x.DataAt = all[0].At
	for _, p := range all {
		x.AddPoints(p.Data)
	}
	d.PutDeployment(x)
}

// migrationPoints returns the latest point of each service that has run for x, the oldest first.
func migrationPoints(s *cluster.State, x *cluster.Deployment) (all []cluster.RestorePoint) {
	app, since := s.LookupApp(x.App), x.CreatedAt.Add(-maxMigrationLead)
	if s.RunsOnce(app) { // it records its own
		return nil
	}
	for earlier := range s.Deployments(x.App) {
		if earlier.Release < x.Release && earlier.CreatedAt.After(since) {
			since = earlier.CreatedAt
		}
	}
	for _, job := range s.Dependencies(app) {
		var latest cluster.RestorePoint
		for run := range s.Deployments(job.Name) {
			if !run.DataAt.IsZero() || run.SwapsData {
				latest = cluster.RestorePoint{At: run.DataAt, Data: run.Data}
			}
		}
		if latest.At.After(since) && s.RunsOnce(job) {
			all = append(all, latest)
		}
	}
	slices.SortStableFunc(all, func(a, b cluster.RestorePoint) int { return a.At.Compare(b.At) })
	return all
}

// invertRuns records that a swap has reverted the changes of runs, or has restored them.
func invertRuns(d *cluster.Draft, runs []cluster.RunRef) {
	for _, run := range runs {
		app := d.State().AppWithID(run.Job.App)
		if app == nil {
			continue
		}
		job := app.Jobs[run.Job.Type]
		if i := slices.IndexFunc(job.Results, func(r cluster.RunResult) bool { return r.ID == run.ID }); i >= 0 {
			job.Results = slices.Clone(job.Results)
			job.Results[i].Undone = !job.Results[i].Undone
			putJob(d, app.Name, run.Job.Type, job)
		}
	}
}

// toleranceTime is how long a replica must be healthy after a failed deployment to show that it can use the data.
const toleranceTime = 10 * time.Minute

// noteTolerance keeps later crashes from being attributed to a failed deployment, whose restore point gets ever older.
// a is the record of a replica before its newest observation.
func noteTolerance(d *cluster.Draft, a *cluster.Allocation, now time.Time) {
	s := d.State()
	app := s.LookupApp(a.App)
	if app == nil || now.Sub(a.HealthyAt) < toleranceTime {
		return
	}
	if found := s.Suspect(app); found != nil && now.Sub(found.FinishedAt) >= toleranceTime && servesCurrent(s, app, a) {
		x := *found
		x.Tolerated = true
		d.PutDeployment(x)
	}
}
