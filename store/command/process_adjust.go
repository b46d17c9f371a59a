package command

import (
	"fmt"
	"reflect"
	"strings"

	"paas/cluster"
)

// AdjustProcess changes the size or the health check of a process type. It makes a release from the current one, with a
// deployment. If the app has no release yet, the settings are kept for its first.
type AdjustProcess struct {
	By
	App      cluster.AppName
	Type     cluster.ProcessType
	Settings cluster.ManualSettings
}

func (c AdjustProcess) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Service != nil {
		return Outcome{}, cluster.Conflict("service", "%s was not changed", c.App).Because("it is a database").
			WithHint("change its plan instead; see: paas help databases")
	}
	if c.Settings == (cluster.ManualSettings{}) || c.Settings.Job != nil {
		return Outcome{}, cluster.Invalid("process", "no setting to change").WithHint("for example: paas ps resize web --memory 1G")
	}
	if err := noActiveDeployment(d, c.App); err != nil {
		return Outcome{}, err
	}
	current, err := d.State().Release(c.App, app.Current)
	if err != nil {
		return c.beforeFirstRelease(d, app)
	}
	if err := c.Type.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := checkType(c.App, current, c.Type); err != nil {
		return Outcome{}, err
	}
	next := *current
	next.Processes = cluster.CloneConfig(current.Processes)
	next.Processes[c.Type] = current.Processes[c.Type].With(c.Settings)
	if p := next.Processes[c.Type]; p.Port == 0 && p.Check.NeedsPort() {
		return Outcome{}, cluster.Invalid("process", "%s cannot have a health check", c.Type).Because("it has no port").
			WithHint(fmt.Sprintf("set one in paas.toml and deploy: [process.%s] port = 8080", c.Type))
	}
	if err := cluster.ValidateProcesses(next.Processes); err != nil {
		return Outcome{}, err
	}
	if reflect.DeepEqual(next.Processes[c.Type], current.Processes[c.Type]) {
		return Outcome{}, errUnchanged
	}
	next.RollbackOf, next.Description = 0, "Set "+c.describe()
	c.record(d)
	return c.startRelease(d, next, nil, nil)
}

func (c AdjustProcess) beforeFirstRelease(d *cluster.Draft, app cluster.App) (Outcome, error) {
	before := app.Manual[c.Type]
	app.Manual = cluster.CloneConfig(app.Manual)
	app.Manual[c.Type] = before.Merge(c.Settings)
	probable := map[cluster.ProcessType]cluster.Process{}
	for t, m := range app.Manual { // each type once: order does not matter
		probable[t] = cluster.Process{Port: cluster.DefaultPort, MemoryBytes: cluster.DefaultMemoryBytes}.With(m)
	}
	if err := cluster.ValidateProcesses(probable); err != nil {
		return Outcome{}, err
	}
	d.PutApp(app)
	c.record(d)
	return Outcome{}, nil
}

func (c AdjustProcess) record(d *cluster.Draft) {
	c.event(d, cluster.Event{Action: "process.adjusted", App: c.App, Target: string(c.Type), Text: "set " + c.describe()})
}

// describe returns the change, as in "web memory 1024M, cpu 0.5".
func (c AdjustProcess) describe() string {
	var parts []string
	if n := c.Settings.MemoryBytes; n != 0 {
		parts = append(parts, fmt.Sprintf("memory %dM", n>>20))
	}
	if n := c.Settings.CPUMilli; n != 0 {
		parts = append(parts, fmt.Sprintf("cpu %g", float64(n)/1000))
	}
	if check := c.Settings.Check; check != nil {
		parts = append(parts, fmt.Sprintf("health check %.120s", check))
	}
	return string(c.Type) + " " + strings.Join(parts, ", ")
}
