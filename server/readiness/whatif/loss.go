package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
)

// effects lists all effects, the worst first.
var effects = []api.LossEffect{api.LossStops, api.LossUnreachable, api.LossShrinks, api.LossDegraded, api.LossRestarts,
	api.LossFailsOver, api.LossRecovers, api.LossSurvives}

func compareEffects(a, b api.LossEffect) int {
	return slices.Index(effects, a) - slices.Index(effects, b)
}

// loss is a baseline after nodes have failed together.
type loss struct {
	*baseline
	title   string
	worst   cluster.LossKind
	untried int
	lost    map[cluster.NodeID]bool
	left    api.RolesForecast
	apps    map[cluster.AppName]*impact // only those that are affected
}

// impact is the effect of a loss on one app.
type impact struct {
	api.AppForecast
	app *cluster.App
	// cause is the linked app whose outage has the effect. Reason does not name it, because a user may not see it.
	cause        cluster.AppName
	missingBytes int64
	// short is a process type that finds no room, and single one whose only replica restarts.
	short, single cluster.ProcessType
	// copied is set for a database whose data remains on its standby.
	copied bool
}

// worsen sets the effect and reports true, unless the app already has one that is as bad.
func (x *impact) worsen(effect api.LossEffect, reason string) bool {
	worse := x.Effect == "" || compareEffects(effect, x.Effect) < 0
	if worse {
		x.Effect, x.Reason, x.cause = effect, reason, ""
	}
	return worse
}

func (l *loss) impactOn(name cluster.AppName) *impact {
	if l.apps[name] == nil {
		app := l.st.LookupApp(name)
		l.apps[name] = &impact{app: app, AppForecast: api.AppForecast{Name: name, Temporary: l.st.Temporary(app)}}
	}
	return l.apps[name]
}

// lose predicts the loss of distinct nodes.
func (b *baseline) lose(title string, nodes []*cluster.Node) *loss {
	up := slices.DeleteFunc(slices.Clone(nodes), func(n *cluster.Node) bool { return n.State == cluster.NodeDown })
	l := &loss{baseline: b, title: title, lost: map[cluster.NodeID]bool{}, left: b.roles.Without(up),
		apps: map[cluster.AppName]*impact{}}
	placed := map[process][]int{} // it has a key for each affected process type
	for _, n := range nodes {
		l.lost[n.ID] = true
		for _, a := range b.st.AllocationsOn(n.ID) {
			if p := (process{a.App, a.Type}); a.Desired == cluster.DesiredRun && !a.Finished() && len(b.slots[p]) > 0 {
				placed[p] = nil
			}
		}
	}
	var plan cluster.Plan
	if l.left.Quorum {
		plan = b.planner.Plan(inputAt(Without(b.st, up, b.now), b.now))
	}
	for _, x := range plan.Place {
		if p := (process{x.App, x.Type}); x.Moves == "" {
			placed[p] = append(placed[p], x.Slot)
		}
	}
	reasons := reasonsOf(plan)
	for _, p := range sortedProcesses(placed) {
		l.judgeProcess(p, placed[p], reasons[p])
	}
	l.judgeIdleVolumes(nodes)
	l.judgeRoles()
	l.judgeLinks()
	return l
}

// forecast counts the replicas of p that are not on lost nodes, and those in the placed slots.
func (b *baseline) forecast(p process, lost map[cluster.NodeID]bool, placed []int) api.ProcessForecast {
	f := api.ProcessForecast{App: p.app, Type: p.typ}
	for i, node := range b.slots[p] {
		doubled := slices.ContainsFunc(b.doubles[p], func(a *cluster.Allocation) bool { return a.Slot == i+1 && !lost[a.Node] })
		switch {
		case node == finished:
		case node != "" && !lost[node] || doubled || slices.Contains(placed, i+1):
			f.Running++
		default:
			f.Missing = append(f.Missing, i+1)
		}
	}
	f.Wanted = f.Running + len(f.Missing)
	return f
}

func (l *loss) judgeProcess(p process, placed []int, reasons []string) {
	x, f := l.impactOn(p.app), l.forecast(p, l.lost, placed)
	if len(f.Missing) > 0 {
		switch v := l.lostVolume(p, l.lost); {
		case v != nil:
			f.Reason = fmt.Sprintf("volume %s is lost", v.Name)
		case !l.left.Quorum:
			f.Reason = "nothing is rescheduled without a quorum"
		default:
			f.Reason, x.short = noNode(reasons), p.typ
			x.missingBytes += int64(len(f.Missing)) * l.memoryOf(p)
		}
	}
	x.Processes = append(x.Processes, f)
	lacks := fmt.Sprintf("%s has %d of %s: %s", p.typ, f.Running, format.Count(f.Wanted, "replica"), f.Reason)
	switch {
	case x.app.Service != nil:
		l.judgeDatabase(x)
	case f.Running == 0 && f.Wanted > 0 && (p.typ == cluster.ProcessWeb || !l.servesWeb(x.app)):
		x.worsen(api.LossStops, lacks)
	case len(f.Missing) > 0:
		x.worsen(api.LossShrinks, lacks)
	case f.Running == len(placed):
		x.worsen(api.LossRestarts, fmt.Sprintf("%s is down until it has started on another node", p.typ))
		if _, autoscaled := x.app.Autoscale[p.typ]; f.Wanted == 1 && p.typ == cluster.ProcessWeb && !autoscaled {
			x.single = p.typ
		}
	default:
		x.worsen(api.LossRecovers, "its lost replicas start on other nodes")
	}
}

// noNode explains why no node takes a replica, given its Unplaced.Summary.
func noNode(summary []string) string { return cmp.Or(strings.Join(summary, "; "), "no node is left") }

func (b *baseline) servesWeb(app *cluster.App) bool {
	return len(b.slots[process{app.Name, cluster.ProcessWeb}]) > 0 || app.Asleep()
}

// active reports whether an app has replicas or jobs, or wakes on a request.
func (b *baseline) active(app *cluster.App) bool {
	for t := range app.Formation {
		if len(b.slots[process{app.Name, t}]) > 0 {
			return true
		}
	}
	return b.servesWeb(app) || len(app.Jobs) > 0
}

// judgeDatabase follows the rules of services/failover, for a database that loses a member.
func (l *loss) judgeDatabase(x *impact) {
	s, pair := x.app.Service, x.app.Pair
	primary, standby := l.runs(process{x.Name, s.Process()}, l.lost), l.runs(process{x.Name, s.Standby()}, l.lost)
	x.copied = pair != nil && standby && pair.Phase == cluster.PairInSync
	switch {
	case primary && !l.left.Quorum && pair != nil && pair.Phase != cluster.PairAlone:
		x.worsen(api.LossStops, "the primary cannot renew its lease without the standby or a quorum")
	case primary:
		x.worsen(api.LossSurvives, "it continues without its standby")
	case pair == nil:
		x.worsen(api.LossStops, "its node is lost, and it has no standby")
	case !standby:
		x.worsen(api.LossStops, "both the primary and the standby are lost")
	case pair.Phase != cluster.PairInSync:
		x.worsen(api.LossStops, "the standby is not in sync, so it does not take over")
	case !l.left.Quorum:
		x.worsen(api.LossStops, "the standby has the data, but cannot take over without a quorum")
	case pair.Paused:
		x.worsen(api.LossStops, "the standby has the data, but automatic failover is paused")
	case pair.Sync:
		x.worsen(api.LossFailsOver, "the standby takes over with every commit")
	default:
		x.worsen(api.LossFailsOver, "the standby takes over, and may lack the last commits")
	}
}

// judgeIdleVolumes finds the jobs and sleeping apps that need a lost volume. They have no replica that could be lost.
func (l *loss) judgeIdleVolumes(nodes []*cluster.Node) {
	for _, n := range nodes {
		for _, v := range l.volumes[n.ID] {
			for _, at := range v.Attachments() {
				app := l.st.LookupApp(v.AppOf(at))
				if app == nil {
					continue
				}
				if _, job := app.Jobs[at.Process]; job {
					l.impactOn(app.Name).worsen(api.LossDegraded, fmt.Sprintf("job %s cannot run: volume %s is lost", at.Process, v.Name))
				} else if at.Process == cluster.ProcessWeb && app.Asleep() {
					l.impactOn(app.Name).worsen(api.LossStops, fmt.Sprintf("it cannot wake up: volume %s is lost", v.Name))
				}
			}
		}
	}
}

func (l *loss) judgeRoles() {
	if l.left.Quorum && !lacksRouters(l.left) {
		return
	}
	for app := range l.st.Apps() {
		switch {
		case app.Service != nil:
		case !l.left.Quorum && app.Asleep():
			l.impactOn(app.Name).worsen(api.LossStops, "it cannot wake up without a quorum")
		case lacksRouters(l.left) && (l.servesWeb(app) || len(app.Ports) > 0 && l.active(app)):
			l.impactOn(app.Name).worsen(api.LossUnreachable, "no router is left")
		case !l.left.Quorum && len(app.Jobs) > 0:
			l.impactOn(app.Name).worsen(api.LossDegraded, "its jobs do not run without a quorum")
		}
	}
}

// judgeLinks passes outages on to the apps that depend on them. An app is assumed to need its databases, and to work in
// part without a cache or another app.
func (l *loss) judgeLinks() {
	queue := slices.Sorted(maps.Keys(l.apps))
	for ; len(queue) > 0; queue = queue[1:] {
		down := l.apps[queue[0]]
		if down.Effect != api.LossStops {
			continue
		}
		for _, user := range l.users[down.Name] {
			effect, reason := dependence(user, down.app)
			if effect == "" || !l.active(user) {
				continue
			}
			if x := l.impactOn(user.Name); x.worsen(effect, reason) {
				x.cause, queue = down.Name, append(queue, user.Name)
			}
		}
	}
}

// dependence returns the effect on user of an outage of a linked app, or "". A project links all of its services, so
// such a link alone proves no dependence.
func dependence(user, on *cluster.App) (api.LossEffect, string) {
	link, _ := user.LinkTo(on.Name)
	implied := user.ProjectLink(link, on) && !slices.Contains(user.Project.DependsOn, on.Project.Service)
	switch {
	case implied && on.Service == nil:
		return "", ""
	case implied:
		return api.LossDegraded, "a database of its project stops"
	case on.Service == nil:
		return api.LossDegraded, "a linked app stops"
	case on.Service.Cache:
		return api.LossDegraded, "its cache stops"
	}
	return api.LossStops, "its database stops"
}

func (l *loss) survives() bool {
	for _, x := range l.apps {
		if x.Effect.Lasts() && !x.Temporary {
			return false
		}
	}
	return l.left.Quorum && !lacksRouters(l.left)
}

// severity orders losses with slices.Compare.
func (l *loss) severity() []int {
	byEffect, missingMiB := make([]int, len(effects)), 0
	for _, x := range l.apps {
		if !x.Temporary {
			byEffect[slices.Index(effects, x.Effect)]++
			missingMiB += int(x.missingBytes >> 20)
		}
	}
	roles := []int{count(l.left.ServersLeft == 0), count(lacksRouters(l.left)), count(!l.left.Quorum)}
	lasting := slices.Index(effects, api.LossRestarts)
	return slices.Concat(roles, byEffect[:lasting], []int{missingMiB}, byEffect[lasting:])
}
