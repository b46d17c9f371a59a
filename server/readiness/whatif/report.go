package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/archive"
)

// Backups has the facts about backups that are not in the state.
type Backups interface {
	// Remainder describes an archive without its copies on the lost nodes.
	Remainder(id cluster.ArchiveID, lost map[cluster.NodeID]bool) archive.Remainder
	// StateBackup describes the cluster state in the bucket; nil if that is unknown.
	StateBackup() *api.StateBackup
}

// View has the inputs of a report, which may be newer than its prediction.
type View struct {
	// State has the bucket and the archives. Backups is called only if there are any.
	State   *cluster.State
	Backups Backups
	// Entry is how visitors reach the routers, or nil if that is unknown.
	Entry  *api.Entry
	Rights cluster.Rights
	Now    time.Time
}

// report is the state of one call of Report.
type report struct {
	*Prediction
	View
	steps map[string]*step
}

// Report returns the prediction for a user with a cluster-wide role. Callers must not modify its slices.
func (p *Prediction) Report(v View) *api.WhatIf {
	r := &report{Prediction: p, View: v, steps: map[string]*step{}}
	out := &api.WhatIf{At: p.now, Capacity: r.capacity()}
	for _, l := range p.losses {
		out.Losses = append(out.Losses, r.describe(l))
		if l.left.ServersLeft == 0 && out.Bucket == nil {
			out.Bucket = r.bucket()
		}
	}
	out.Advice = r.advice()
	return out
}

func (r *report) capacity() api.CapacityForecast {
	c := api.CapacityForecast{Nodes: r.st.NodeCount(), Added: r.added, FreeBytes: r.freeBytes}
	for _, p := range sortedProcesses(r.slots) {
		if _, scaled := r.scenario.scale[p]; !scaled && !slices.Contains(r.slots[p], "") {
			continue
		}
		f := r.forecast(p, nil, nil)
		if v := r.lostVolume(p, nil); v != nil && len(f.Missing) > 0 {
			f.Reason = fmt.Sprintf("the node of volume %s is down", v.Name)
		} else if len(f.Missing) > 0 {
			f.Reason = noNode(r.unplaced[p])
			c.MissingBytes += int64(len(f.Missing)) * r.memoryOf(p)
			r.adviseRoom(p, nil)
		}
		c.Processes = append(c.Processes, f)
	}
	return c
}

func (r *report) describe(l *loss) api.LossForecast {
	f := api.LossForecast{Title: l.title, Worst: l.worst, Untried: l.untried, Survives: l.survives(), Roles: l.left}
	r.adviseRoles(l)
	f.Visitors = r.visitors(l)
	for app := range r.st.Apps() {
		x := l.apps[app.Name]
		if x == nil && app.Service == nil {
			continue
		}
		if x == nil {
			f.Databases = append(f.Databases, r.unaffected(app))
			continue
		}
		shown := x.AppForecast
		if x.cause != "" {
			shown.Reason += ": " + string(x.cause)
		}
		f.MissingBytes += x.missingBytes
		if app.Service != nil {
			f.Databases = append(f.Databases, shown)
		} else {
			f.Apps = append(f.Apps, shown)
		}
		r.adviseApp(l, x)
	}
	for _, all := range [][]api.AppForecast{f.Apps, f.Databases} {
		slices.SortStableFunc(all, func(a, b api.AppForecast) int { return compareEffects(a.Effect, b.Effect) })
	}
	f.Data = r.recoveries(l.lost, func(v *cluster.Volume) bool {
		return l.lost[v.Node] && (l.apps[v.App] == nil || !l.apps[v.App].copied)
	})
	f.Summary = summarize(&f)
	return f
}

func (r *report) unaffected(db *cluster.App) api.AppForecast {
	f := api.AppForecast{Name: db.Name, Effect: api.LossSurvives, Reason: "it runs on another node", Temporary: r.st.Temporary(db)}
	if !r.runs(process{db.Name, db.Service.Process()}, nil) {
		f.Effect, f.Reason = api.LossStops, notRunning
	}
	return f
}

// notRunning is the reason of a database that is down regardless of the loss.
const notRunning = "it is not running now"

func summarize(f *api.LossForecast) string {
	var parts []string
	switch {
	case f.Survives && f.Visitors != nil && f.Visitors.Effect.Lasts():
		return "the cluster survives, but visitors may not reach it"
	case f.Survives:
		return "the cluster survives"
	case f.Roles.ServersLeft == 0:
		parts = append(parts, "no server is left")
	case !f.Roles.Quorum:
		parts = append(parts, "the quorum is lost")
	}
	if lacksRouters(f.Roles) && f.Roles.ServersLeft > 0 {
		parts = append(parts, "no router is left")
	}
	add := func(all []api.AppForecast, effect api.LossEffect, one, several string) {
		n := 0
		for _, x := range all {
			n += count(x.Effect == effect && !x.Temporary && x.Reason != notRunning)
		}
		if n == 1 {
			parts = append(parts, "1 "+one)
		} else if n > 1 {
			parts = append(parts, fmt.Sprint(n, " ", several))
		}
	}
	add(f.Databases, api.LossStops, "database stops", "databases stop")
	add(f.Apps, api.LossStops, "app stops", "apps stop")
	add(f.Apps, api.LossUnreachable, "app is unreachable", "apps are unreachable")
	add(f.Apps, api.LossShrinks, "app shrinks", "apps shrink")
	add(f.Apps, api.LossDegraded, "app is degraded", "apps are degraded")
	if len(parts) == 0 {
		return "your apps survive, but others do not"
	}
	if f.MissingBytes > 0 {
		parts = append(parts, format.Memory(f.MissingBytes)+" of memory is missing")
	}
	return strings.Join(parts, ", ")
}
