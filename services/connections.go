package services

import (
	"cmp"
	"fmt"

	"paas/cluster"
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
		return plan, cluster.Invalid("plan", "the connection limit of %s cannot be changed", r.Kind).WithHint("omit --connections")
	case limit < minConnections || limit > plan.mostConnections():
		return plan, cluster.Invalid("plan", "a limit of %d connections is not possible", limit).
			Because("plan %s allows %d to %d", plan, minConnections, plan.mostConnections()).
			WithHint("set --connections in that range, or choose another --plan")
	}
	plan.Connections = limit
	return plan, nil
}

// ConnectionWarnings returns a warning for each database whose connection limit its linked apps can exceed. It checks
// name if that is a database, and otherwise the databases that name is linked to.
func ConnectionWarnings(st *cluster.State, name cluster.AppName) (warnings []string) {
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
		if text := connectionWarning(st, name); text != "" {
			warnings = append(warnings, text)
		}
	}
	return warnings
}

func connectionWarning(st *cluster.State, name cluster.AppName) string {
	db, err := st.App(name)
	if err != nil || db.Service == nil {
		return ""
	}
	recipe, unknown := Find(db.Service.Kind)
	release, err := st.Release(name, db.Current)
	if cmp.Or(unknown, err) != nil || !recipe.LimitsConnections {
		return ""
	}
	replicas := 0
	for app := range st.Apps() {
		if link, linked := app.LinkTo(name); linked && !app.ProjectLink(link, db) { // most services do not use it
			replicas += mostReplicas(st, app)
		}
	}
	plan := PlanOf(*db.Service, release)
	available, needed := plan.ConnectionLimit()-recipe.ReservedConnections, replicas*poolSize
	if needed <= available {
		return ""
	}
	remedy := fmt.Sprintf("raise the limit: paas databases scale %s --connections %d", name, needed+recipe.ReservedConnections)
	if needed+recipe.ReservedConnections > plan.mostConnections() {
		remedy = fmt.Sprintf("raise the plan and the limit: paas databases scale %s --help", name)
	}
	return fmt.Sprintf("%s accepts %d connections from apps, but up to %d replicas with pools of %d would open %d; "+
		"keep pools smaller, or %s", name, available, replicas, poolSize, needed, remedy)
}

// mostReplicas returns the number of replicas that an app has when autoscaling is at its maximum.
func mostReplicas(st *cluster.State, app *cluster.App) (n int) {
	release, err := st.Release(app.Name, app.Current)
	if err != nil {
		return 0
	}
	for t := range release.Processes {
		if t != cluster.ProcessRelease && !app.Stops(t) {
			n += max(app.Scaled(t), app.Autoscale[t].Max)
		}
	}
	return n
}
