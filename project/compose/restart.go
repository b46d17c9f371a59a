package compose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

// runsOnce reports whether the service is a job that paas apply runs for each release, and waits for.
func (s *service) runsOnce() bool {
	if schedule, scheduled := s.ext.settings["schedule"]; scheduled {
		return schedule == onceSchedule
	}
	isSetup := slices.ContainsFunc(s.services, func(o *service) bool { return o != s && o.ext.Setup == s.name })
	isJob := s.triggers != nil || s.ext.settings["timeout"] != nil || !s.supports(cluster.ComposeRestartPolicy) && !s.isServer()
	return s.awaited(types.ServiceConditionCompletedSuccessfully) || isSetup || isJob && s.Restart == types.RestartPolicyNo
}

// isServer reports whether the file shows that the service must keep running, so that any exit is a failure.
func (s *service) isServer() bool {
	return s.public != nil || len(s.Ports)+len(s.Expose)+len(s.out.Ports) > 0 || s.awaited(types.ServiceConditionHealthy)
}

// readRestart sets the restart policy of a service with replicas. Without one in the file, a failed replica starts
// again, so that a crash does not need an operator.
func (s *service) readRestart() {
	key, stated := "restart", s.Restart
	if p := s.deploy().RestartPolicy; p != nil {
		key, stated = "deploy.restart_policy", cmp.Or(p.Condition, "any")
	}
	name, _, _ := strings.Cut(stated, ":")
	policy := cluster.RestartOnFailure
	switch name {
	case "always", "unless-stopped", "any":
		policy = cluster.RestartAlways
	case "no", "none":
		if !s.isServer() {
			policy = cluster.RestartNever
		} else {
			s.note(key, "", "the service accepts connections, so paas starts it again if it crashes")
		}
	case "", "on-failure":
	default:
		s.refuse(key, `use "no", on-failure, always or unless-stopped`, "%.40q is not a restart policy", stated)
	}
	if s.isServer() {
		policy = cluster.RestartAlways
	}
	if s.public == nil && s.supports(cluster.ComposeRestartPolicy) {
		s.process.Container.Restart = policy
	}
}
