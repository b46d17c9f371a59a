package projects

import (
	"cmp"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
)

// Versions without restart policies restarted every replica, and made a job of a service with restart: "no" and no
// ports. This file keeps the services that they have deployed from being restarted or run again just for the policy.

// adaptRestart keeps a service a job if it has succeeded as one. While a node does not support restart policies, it
// declares the service as the older version would.
func (p *pass) adaptRestart(s *service) {
	policy := s.Declaration.Container().RestartPolicy()
	if policy == "" {
		return
	}
	current, t := cmp.Or(p.current(s), &cluster.Release{}), s.processType()
	wasJob := current.Declaration != nil && current.Declaration.Once && hasSucceeded(p.app(s)) &&
		!cluster.ComposeExplicitJobs.AppliesTo(p.member(s).Revision)
	supported := p.st.Supports(cluster.LevelRestartPolicy)
	for n := range p.st.Nodes() {
		supported = supported && (!n.Apps || n.Supports(cluster.LevelRestartPolicy))
	}
	if supported && (!wasJob || policy != cluster.RestartNever) {
		return
	}
	d, process := *s.Declaration, s.Declaration.Processes[t]
	process.Container = new(*process.Container)
	process.Container.Restart = ""
	if policy == cluster.RestartNever {
		d.Once, s.Replicas = true, nil
		process.Job = &cluster.Job{Timezone: "UTC", Concurrency: cluster.ConcurrencyForbid, MissedFires: cluster.MissedFiresOne,
			Timeout: cluster.DefaultJobTimeout}
		process.Port, process.Check, process.StopFirst = 0, cluster.Check{}, false
	} else if policy == cluster.RestartOnFailure && process.Port == 0 {
		p.noteWithFix(s, "restart", cluster.NewFix("upgrade them", "paas cluster upgrade"),
			"it starts again after exit code 0 until all nodes are upgraded")
	}
	d.Processes = maps.Clone(d.Processes)
	d.Processes[t] = process
	s.Declaration = &d
}

// defersRestartPolicy reports whether the only change is the first restart policy of a service that keeps running. It
// gets the policy with its next release.
func (p *pass) defersRestartPolicy(s *service, changes []api.PlanChange) bool {
	current := p.current(s)
	if current == nil || current.Processes[s.processType()].Container.RestartPolicy() != "" ||
		!slices.ContainsFunc(changes, func(c api.PlanChange) bool { return c.Subject == "restart" }) {
		return false
	}
	for a := range p.st.ReplicasOf(s.plan.App) {
		if a.Observed.Restarts > 0 && a.Observed.ExitCode == 0 {
			p.note(s, "restart", "to keep repeating it, add restart: always",
				"it has been started again after each exit; now it runs once more and completes, as with Docker Compose")
			return false
		}
	}
	return len(changes) == 1
}
