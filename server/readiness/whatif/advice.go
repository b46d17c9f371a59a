package whatif

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

// adviceTexts has all kinds of advice: first those that protect data, then availability. APPS stands for the apps.
var adviceTexts = []struct{ id, text string }{
	{"bucket", "copy backups to a bucket"},
	{"key", "keep the backup key outside the cluster"},
	{"state", "find out why the cluster state is not backed up"},
	{"schedule", "schedule backups of APPS"},
	{"down", "bring back or replace the servers that are down"},
	{"servers", "run at least 3 servers, with fewer than half of them in any zone"},
	{"routers", "run a router on another node, in another zone"},
	{"entry", "lead visitors away from a lost router, with a floating address, DNS records or a load balancer"},
	{"entry-routers", "find out why visitors cannot fail over to the other routers"},
	{"standby", "add a standby to APPS"},
	{"resume", "resume the automatic failover of APPS"},
	{"pair", "keep the standby of APPS in sync, and in another zone than its primary"},
	{"room", "add a node with room for APPS"},
	{"constraints", "add a node that meets the placement constraints of APPS"},
	{"volume", "move the files of APPS to a database or to object storage, because a volume is on 1 node"},
	{"replicas", "run a second web replica of APPS, to avoid the interruption"},
}

// step is one kind of advice. Its command is for the first of its apps.
type step struct {
	apps    []cluster.AppName
	command string
}

func (r *report) advise(id string, app cluster.AppName, command string) {
	if r.steps[id] == nil {
		r.steps[id] = &step{command: command}
	}
	if s := r.steps[id]; !slices.Contains(s.apps, app) {
		s.apps = append(s.apps, app)
	}
}

func (r *report) advice() (all []api.WhatIfAdvice) {
	for _, kind := range adviceTexts {
		if s := r.steps[kind.id]; s != nil {
			all = append(all, api.WhatIfAdvice{ID: kind.id, App: s.apps[0], Command: s.command,
				Text: strings.Replace(kind.text, "APPS", list(s.apps), 1)})
		}
	}
	return all
}

func (r *report) adviseRoles(l *loss) {
	const command = "paas install USER@HOST --join server --zone ZONE" // a server is also a router
	switch {
	case !l.left.Quorum && r.roles.all.ServersLeft < r.roles.all.Servers:
		r.advise("down", "", "paas cluster status")
	case !l.left.Quorum:
		r.advise("servers", "", command)
	case lacksRouters(l.left):
		r.advise("routers", "", command)
	}
}

// adviseApp gives no advice without a quorum, because neither a standby nor more room would help.
func (r *report) adviseApp(l *loss, x *impact) {
	if x.Temporary || !l.left.Quorum {
		return
	}
	if x.app.Service != nil {
		r.adviseDatabase(x)
		return
	}
	if x.short != "" {
		r.adviseRoom(process{x.Name, x.short}, l.lost)
	}
	for t := range r.release(x.Name).Processes {
		if x.Effect.Lasts() && r.lostVolume(process{x.Name, t}, l.lost) != nil {
			r.advise("volume", x.Name, "paas volumes -a "+string(x.Name))
		}
	}
	if x.single != "" {
		r.advise("replicas", x.Name, "paas scale web=2 -a "+string(x.Name))
	}
}

func (r *report) adviseDatabase(x *impact) {
	switch pair := x.app.Pair; {
	case !x.Effect.Lasts():
	case pair == nil:
		if recipe, err := services.Find(x.app.Service.Kind); err == nil && recipe.Has(services.Follow) {
			r.advise("standby", x.Name, fmt.Sprintf("paas databases standby %s on", x.Name))
		}
	case pair.Paused:
		r.advise("resume", x.Name, fmt.Sprintf("paas databases fail-over %s --resume", x.Name))
	default:
		r.advise("pair", x.Name, "paas databases info "+string(x.Name))
	}
}

func (r *report) adviseRoom(p process, lost map[cluster.NodeID]bool) {
	switch {
	case len(r.release(p.app).Processes[p.typ].Constraints) > 0:
		r.advise("constraints", p.app, "paas cluster what-if --add like=NODE")
	case r.steps["room"] == nil:
		r.advise("room", p.app, "paas cluster what-if --add zone="+r.smallestZone(lost))
	default:
		r.advise("room", p.app, "")
	}
}

// smallestZone returns the remaining zone with the least memory. Replicas are spread evenly, so it is full first.
func (r *report) smallestZone(lost map[cluster.NodeID]bool) string {
	memory, smallest := map[string]int64{}, "ZONE"
	for n := range r.st.Nodes() {
		if n.Schedulable() && !n.Reserved() && !lost[n.ID] {
			memory[n.Zone] += n.MemoryBytes
		}
	}
	for i, zone := range slices.Sorted(maps.Keys(memory)) {
		if i == 0 || memory[zone] < memory[smallest] {
			smallest = zone
		}
	}
	return smallest
}

func (r *report) adviseSchedule(app *cluster.App, v *cluster.Volume) {
	if app.Service != nil {
		r.advise("schedule", v.App, fmt.Sprintf("paas databases backup %s --schedule on", v.App))
	} else {
		r.advise("schedule", v.App, fmt.Sprintf("paas volumes backup %s -a %s --schedule on", v.Name, v.App))
	}
}
