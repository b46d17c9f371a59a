package services

import (
	"cmp"
	"fmt"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// minConnections leaves a few for apps besides the reserved ones.
	minConnections = 10
	// connectionBytes is about the private memory of an idle Postgres connection.
	connectionBytes = 2 << 20
	// maxConnections is far beyond the point at which a pooler works better.
	maxConnections = 5000
	// poolSize is the default of node-postgres, Knex and HikariCP. paas cannot see an app's real pool size.
	poolSize = 10
)

// ConnectionLimit returns the number of connections that an SQL database accepts on this plan.
func (p Plan) ConnectionLimit() int {
	switch {
	case p.Connections != 0:
		return p.Connections
	case p.MemoryBytes < 512<<20:
		return 25
	case p.MemoryBytes < 2<<30:
		return 50
	case p.MemoryBytes < 8<<30:
		return 100
	}
	return 200
}

// mostConnections returns the highest limit that fits into the plan's memory.
func (p Plan) mostConnections() int { return int(min(p.MemoryBytes/connectionBytes, maxConnections)) }

// WithConnections returns plan with a connection limit; 0 means the plan's default. A limit that the kind or the memory
// does not allow is an error of KindInvalid.
func (r *Recipe) WithConnections(plan Plan, limit int) (Plan, error) {
	switch {
	case limit == 0:
	case !r.LimitsConnections:
		return plan, cluster.Invalid("plan", "the connection limit of %s cannot be changed", r.Kind).WithoutFlag("connections")
	case limit < minConnections || limit > plan.mostConnections():
		return plan, cluster.Invalid("plan", "a limit of %d connections is not possible", limit).
			Because("plan %s allows %d to %d", plan, minConnections, plan.mostConnections()).
			WithFixes(cluster.FlagFix("choose a number in that range", "connections=N"), cluster.FlagFix("or another plan", "plan=PLAN"))
	}
	plan.Connections = limit
	return plan, nil
}

// ConnectionWarnings returns a warning for each database whose connection limit its linked apps can exceed. It checks
// name if that is a database, and otherwise the databases that name is linked to. A limit that only a rollout can exceed
// is left to the production checklist, because new replicas rarely fill their pools at once.
func ConnectionWarnings(st *cluster.State, name cluster.AppName) (warnings cluster.Fixes) {
	app, err := st.App(name)
	if err != nil {
		return nil
	}
	names := []cluster.AppName{name}
	for _, link := range app.Links {
		if to, err := st.App(link.To); err == nil && !app.ProjectLink(link, to) {
			names = append(names, link.To)
		}
	}
	for _, name := range names {
		if d, limited := DemandOn(st, name); limited && (d.Replicas*poolSize > d.Available || d.poolIsFull()) {
			remedies := d.Remedies()
			remedies[0].Text = "keep pools smaller, or " + remedies[0].Text
			warnings = append(warnings, remedies[0].After("%s", d))
			for _, other := range remedies[1:] {
				other.Text = fmt.Sprintf("to need fewer connections to %s, %s", name, other.Text)
				warnings = append(warnings, other)
			}
		}
	}
	return warnings
}

// Demand compares the connections that the apps of a database can open with its limit.
type Demand struct {
	Database cluster.AppName
	// Replicas connect directly when autoscaling is at its maximum. Surge more do during the largest rollout.
	Replicas, Surge int
	// Pooled replicas connect through the pool, including those of its largest rollout.
	Pooled int
	// Available is the number of connections for direct links.
	Available int

	// largest is the app with the most direct replicas, if it could use a pool instead.
	largest cluster.AppName
	recipe  *Recipe
	plan    Plan
	hasPool bool
}

// DemandOn returns false unless name is a running database with a connection limit.
func DemandOn(st *cluster.State, name cluster.AppName) (d Demand, limited bool) {
	db, err := st.App(name)
	if err != nil || db.Service == nil {
		return d, false
	}
	recipe, unknown := Find(db.Service.Kind)
	release, err := st.Release(name, db.Current)
	if cmp.Or(unknown, err) != nil || !recipe.LimitsConnections {
		return d, false
	}
	d = Demand{Database: name, recipe: recipe, plan: PlanOf(*db.Service, release), hasPool: HasPool(st, db)}
	largest, pooledSurge := 0, 0
	for app := range st.Apps() {
		link, linked := app.LinkTo(name)
		if !linked || app.ProjectLink(link, db) { // most services do not use it
			continue
		}
		replicas, surge := mostReplicas(st, app)
		if link.Pool {
			d.Pooled, pooledSurge = d.Pooled+replicas, max(pooledSurge, surge)
			continue
		}
		d.Replicas, d.Surge = d.Replicas+replicas, max(d.Surge, surge)
		if replicas > largest && recipe.OffersPool() {
			largest, d.largest = replicas, app.Name
		}
	}
	d.Pooled += pooledSurge
	d.Available = d.availableOn(d.plan)
	return d, true
}

func (d Demand) availableOn(p Plan) int {
	n := p.ConnectionLimit() - d.recipe.ReservedConnections
	if taken, _ := d.recipe.poolLimits(p); d.Pooled > 0 {
		return n - taken
	}
	return n
}

func (d Demand) poolIsFull() bool {
	_, clients := d.recipe.poolLimits(d.plan)
	return d.Pooled*poolSize > clients
}

// Fits reports whether the limit suffices even during a rollout.
func (d Demand) Fits() bool { return (d.Replicas+d.Surge)*poolSize <= d.Available && !d.poolIsFull() }

// String explains a demand that does not fit.
func (d Demand) String() string {
	if _, clients := d.recipe.poolLimits(d.plan); d.poolIsFull() {
		return fmt.Sprintf("the pool of %s accepts %d clients, but up to %d replicas with pools of %d would open %d",
			d.Database, clients, d.Pooled, poolSize, d.Pooled*poolSize)
	}
	from := "from apps"
	if d.Pooled > 0 {
		from = "besides those of its pool"
	}
	return fmt.Sprintf("%s accepts %d connections %s, but up to %s with pools of %d would open %d, and %d during a deployment",
		d.Database, d.Available, from, format.Count(d.Replicas, "replica"), poolSize, d.Replicas*poolSize, (d.Replicas+d.Surge)*poolSize)
}

// Remedies returns the ways to make d fit.
func (d Demand) Remedies() cluster.Fixes {
	all := cluster.Fixes{cluster.NewFix("raise the plan and the limit", "paas databases scale %s --help", d.Database)}
	for raised := d; raised.plan.ConnectionLimit() < d.plan.mostConnections(); {
		raised.plan.Connections = raised.plan.ConnectionLimit() + 1
		raised.Available = d.availableOn(raised.plan)
		if raised.Fits() {
			all[0] = cluster.NewFix("raise the limit", "paas databases scale %s --connections %d", d.Database, raised.plan.Connections)
			break
		}
	}
	switch {
	case d.largest == "" || d.poolIsFull():
	case d.hasPool:
		all = append(all, cluster.NewFix("use its connection pool", "paas links add %s %s --pool", d.largest, d.Database))
	default:
		all = append(all, cluster.NewFix("add a connection pool", "paas help pgbouncer"))
	}
	return all
}

// mostReplicas returns the number of replicas that an app has when autoscaling is at its maximum, and how many more it
// has during a rollout.
func mostReplicas(st *cluster.State, app *cluster.App) (n, surge int) {
	release, err := st.Release(app.Name, app.Current)
	if err != nil {
		return 0, 0
	}
	for t := range release.Processes {
		if most := max(app.Scaled(t), app.Autoscale[t].Max); most > 0 && t != cluster.ProcessRelease && !app.Stops(t) {
			n, surge = n+most, surge+min(most, release.Rollout.SurgeOf(most))
		}
	}
	return n, surge
}
