package checklist

import (
	"fmt"
	"iter"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
)

// minServers is the smallest cluster that keeps its quorum when a server fails.
const minServers = 3

// webApps yields the permanent apps that serve requests, with their web processes.
func webApps(st *cluster.State) iter.Seq2[*cluster.App, cluster.Process] {
	return func(yield func(*cluster.App, cluster.Process) bool) {
		for app := range st.Apps() {
			if app.Service != nil || st.Temporary(app) || app.Destroying || app.Quantity(cluster.ProcessWeb) == 0 && !app.Sleeps() {
				continue
			}
			release, err := st.Release(app.Name, app.Current)
			if err != nil {
				continue
			}
			if web, found := release.Processes[cluster.ProcessWeb]; found && !yield(app, web) {
				return
			}
		}
	}
}

func checkHealthChecks(st *cluster.State) *api.ChecklistItem {
	var unchecked, byImage []cluster.AppName
	applies := false
	for app, web := range webApps(st) {
		applies = true
		if web.Check.Kind == cluster.CheckNone || web.Check.Kind == cluster.CheckTCP {
			unchecked = append(unchecked, app.Name)
		} else if web.Check.Kind == cluster.CheckImage {
			byImage = append(byImage, app.Name)
		}
	}
	switch {
	case !applies:
		return nil
	case len(unchecked) == 0 && len(byImage) > 0: // only nodes read the image
		return done("all web apps have a health check, provided that the image has a HEALTHCHECK for " + list(byImage))
	case len(unchecked) == 0:
		return done("all web apps have a health check")
	}
	return open("there is no HTTP health check for "+list(unchecked), "a release that responds only with errors can go live",
		fmt.Sprintf("paas ps check web --path / -a %s", unchecked[0]), unchecked...)
}

// checkReplicas skips apps with a volume, which cannot have a second replica, and apps that are meant to sleep.
func checkReplicas(st *cluster.State) *api.ChecklistItem {
	var single []cluster.AppName
	var commands []string
	applies := false
	for app := range webApps(st) {
		if app.Sleeps() || len(st.MountsOf(app.Name, cluster.ProcessWeb)) > 0 {
			continue
		}
		applies = true
		least, command := app.Quantity(cluster.ProcessWeb), "paas scale web=2"
		if policy, found := app.Autoscale[cluster.ProcessWeb]; found {
			least, command = policy.Min, "paas autoscale set web --min 2"
			if policy.Max < 2 {
				command += " --max 2"
			}
		}
		if least < 2 {
			single, commands = append(single, app.Name), append(commands, command+" -a "+string(app.Name))
		}
	}
	switch {
	case !applies:
		return nil
	case len(single) == 0:
		return done("web apps have at least 2 replicas, where possible")
	}
	return open("there is not always a second web replica for "+list(single), "after a crash, visitors wait until it has restarted",
		commands[0], single...)
}

func checkServers(st *cluster.State) *api.ChecklistItem {
	const command = "paas install USER@HOST --join server --zone ZONE"
	servers, byZone, largest := 0, map[string]int{}, ""
	for n := range st.Servers() {
		servers++
		byZone[n.Zone]++
		if byZone[n.Zone] > byZone[largest] {
			largest = n.Zone
		}
	}
	switch {
	case servers < minServers:
		return open("the cluster has only "+format.Count(servers, "server"), "it takes 3 servers to survive the loss of one", command)
	case len(byZone) == 1:
		return done(fmt.Sprintf("%d servers survive the loss of one, but share a zone", servers))
	case 2*byZone[largest] >= servers:
		return open(fmt.Sprintf("zone %s has %d of the %d servers", largest, byZone[largest], servers),
			"the cluster loses its quorum if that zone fails", command)
	}
	return done(fmt.Sprintf("%d servers survive the loss of any zone", servers))
}

// checkEntry applies only with several routers.
func checkEntry(st *cluster.State, e *api.Entry) *api.ChecklistItem {
	const risk = "visitors who use a lost router's address get no response"
	routers := 0
	for n := range st.Nodes() {
		if n.Router {
			routers++
		}
	}
	switch {
	case e == nil || routers < 2:
		return nil
	case e.Kind == api.EntryNone:
		return open(e.Text, risk, "paas help failover-address")
	case len(e.Routers) < 2:
		return open(e.Text, risk, "paas cluster status")
	}
	return done(e.Text)
}

// checkStandbys applies only with enough servers for a failover. With fewer, a standby makes an outage more likely.
func checkStandbys(st *cluster.State) *api.ChecklistItem {
	servers := 0
	for range st.Servers() {
		servers++
	}
	var alone []cluster.AppName
	applies := false
	for app := range st.Apps() {
		if s := app.Service; s == nil || s.Cache || !supportsStandby(s) || st.Temporary(app) || app.Destroying {
			continue
		}
		applies = true
		if app.Pair == nil {
			alone = append(alone, app.Name)
		}
	}
	switch {
	case !applies || servers < minServers:
		return nil
	case len(alone) == 0:
		return done("all databases that can fail over have a standby")
	}
	return open("there is no standby for "+list(alone), "a database is down for as long as its node is",
		fmt.Sprintf("paas databases standby %s on", alone[0]), alone...)
}

func supportsStandby(s *cluster.Service) bool {
	recipe, err := services.Find(s.Kind)
	return err == nil && recipe.Has(services.Follow)
}
