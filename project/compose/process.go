package compose

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/builder/detect"
	"paas/builder/schema"
	"paas/cluster"
)

const (
	// manualSchedule is the value of x-paas.schedule for a job that only runs on request.
	manualSchedule = "manual"
	// onceSchedule is the value for a job that paas apply runs for each release, and waits for.
	onceSchedule = "once"
	// checkTimeout is Docker's default for a health check.
	checkTimeout = 30 * time.Second
)

// dockerCapabilities are the capabilities that Docker grants, and paas only to Compose services.
var dockerCapabilities = []string{"AUDIT_WRITE", "SYS_CHROOT"}

func (s *service) processType() cluster.ProcessType {
	if s.public != nil || s.ext.Code == pushedCode {
		return cluster.ProcessWeb
	}
	return cluster.ProcessMain
}

// readProcess declares the service's process, and its release command.
func (s *service) readProcess() {
	s.out.Replicas, s.out.Autoscale = map[cluster.ProcessType]int{}, map[cluster.ProcessType]cluster.Autoscale{}
	if s.ext.Code == pushedCode {
		s.readReplicas()
		s.readPushedProcesses()
		return
	}
	if len(s.ext.Processes) > 0 {
		s.refuse("x-paas.processes", "add one service per process", "only a service with code: push has several processes")
	}
	d := &cluster.Declaration{Once: s.runsOnce()}
	settings, manual := s.jobSettings(d.Once)
	words, isList := settings["release"].([]any)
	if isList {
		delete(settings, "release")
	}
	t := s.processType()
	m := s.manifest("x-paas", t, settings)
	set := m.Processes[t]
	s.process = set.Process
	s.process.Autoscale = nil // it is a setting of the service, not of its release
	s.process.StopFirst, s.process.Container = set.StopFirst || m.StopFirst, s.container()
	s.readCommand()
	s.readResources(set)
	if s.process.Job == nil {
		s.process.Port = cmp.Or(cmp.Or(s.public...), set.Port)
		if t == cluster.ProcessWeb {
			s.process.Port = cmp.Or(s.process.Port, s.envPort) // a worker may share PORT with web, and not listen
		} else if s.process.Port == 0 && s.HealthCheck == nil {
			s.process.Port = cmp.Or(s.privatePort(), s.databasePort()) // so that dependent services wait until it listens
		}
		if s.process.Check = s.check(set.Check); s.process.Check.Kind != cluster.CheckNone {
			s.process.Check.Boot = cmp.Or(s.process.Check.Boot, s.bootLimit)
		}
		s.readReplicas()
		s.readRestart()
	} else {
		s.process.StopFirst = false
		if manual {
			s.process.Job.Cron = ""
		}
	}
	if s.envPort != s.process.Port || s.follows(cluster.ComposeOwnPort) {
		s.process.Container.PortVariable = uint16(s.envPort)
	}
	if set.Autoscale != nil {
		s.out.Autoscale[t] = *set.Autoscale
	}
	d.Processes, d.Rollout = map[cluster.ProcessType]cluster.Process{t: s.process}, m.Rollout
	d.Canary = m.Canary()
	s.out.Declaration = d
	s.readRelease(m, words)
}

// readRelease declares the release command, which is a line in m, or else words.
func (s *service) readRelease(m *detect.Manifest, words []any) {
	var command []string
	if line := m.Processes[cluster.ProcessRelease].Command; line != "" {
		command = detect.Argv(line)
	} else if words != nil {
		s.accept("x-paas.release", decode(words, &command))
	}
	if p := s.process; len(command) > 0 {
		container := *p.Container
		container.Restart = ""
		s.out.Declaration.Processes[cluster.ProcessRelease] = cluster.Process{Command: s.hide(command), KeepEntrypoint: true,
			Container: &container, MemoryBytes: p.MemoryBytes, ReservedBytes: p.ReservedBytes, Constraints: p.Constraints,
			CPULimitMilli: p.CPULimitMilli, SwapBytes: p.SwapBytes}
	}
}

// jobSettings returns the service's settings, with a schedule if it is a job. That of a manual job is a stand-in.
func (s *service) jobSettings(once bool) (settings map[string]any, manual bool) {
	settings = maps.Clone(s.ext.settings)
	if s.triggers != nil && len(s.triggers.Schedule) > 0 && !once {
		c := s.triggers.Schedule[0]
		schedule := map[string]any{"cron": c.Cron, "timezone": c.Timezone, "concurrency": c.Concurrency, "missed_fires": c.MissedFires}
		maps.DeleteFunc(schedule, func(_ string, v any) bool { return v == "" })
		settings["schedule"] = schedule
		if len(s.triggers.Schedule) > 1 {
			s.refuse("triggers.schedule", "add one job per schedule", "a job has one schedule")
		}
	} else if manual = once || s.triggers != nil || settings["schedule"] == manualSchedule; manual {
		settings["schedule"] = "@yearly"
	}
	if settings["schedule"] != nil && s.public != nil {
		s.note("ports", "", "ignored, because the service is a job")
		s.public, s.out.Domains, s.out.Paths = nil, nil, nil
	}
	for key, set := range map[string]bool{"healthcheck": s.HealthCheck != nil, "deploy.replicas": cmp.Or(s.deploy().Replicas, s.Scale) != nil} {
		if set && settings["schedule"] != nil {
			s.note(key, "", "ignored, because the service is a job")
		}
	}
	return settings, manual
}

// readCommand follows Compose: an entrypoint replaces the image's, and discards its command too.
func (s *service) readCommand() {
	p := &s.process
	p.Command, p.KeepEntrypoint = s.hide(slices.Concat(s.Entrypoint, s.Command)), s.Entrypoint == nil
	if len(p.Command) > 0 && p.Command[0] == "" && !p.KeepEntrypoint {
		p.Command = p.Command[1:]
	}
	if len(p.Command) == 0 && !p.KeepEntrypoint {
		s.refuse("entrypoint", "add a command", "an empty entrypoint leaves nothing to run")
	}
}

func (s *service) deploy() types.DeployConfig { return *cmp.Or(s.Deploy, &types.DeployConfig{}) }

func (s *service) readResources(set detect.ProcessSettings) {
	p, deploy := &s.process, s.deploy()
	limits, reserved := cmp.Or(deploy.Resources.Limits, &types.Resource{}), cmp.Or(deploy.Resources.Reservations, &types.Resource{})
	p.MemoryBytes = cmp.Or(set.MemoryBytes, int64(limits.MemoryBytes), int64(s.MemLimit))
	p.ReservedBytes = cmp.Or(set.ReservedBytes, set.MemoryBytes, int64(reserved.MemoryBytes), int64(s.MemReservation))
	p.CPUMilli = cmp.Or(set.CPUMilli, int64(math.Round(float64(reserved.NanoCPUs)*1000)))
	p.CPUReserved = p.CPUMilli > 0
	if p.MemoryBytes > 0 && p.ReservedBytes > p.MemoryBytes {
		s.note("mem_reservation", "", "it is above the memory limit, so only that is reserved")
	}
	s.readCPUAndSwap(limits)
	if p.Container.Pids = int(cmp.Or(limits.Pids, s.PidsLimit)); p.Container.Pids < 0 || p.Container.Pids > cluster.MaxPids {
		p.Container.Pids = cluster.MaxPids
	}
	if s.StopGracePeriod != nil {
		p.StopGrace = cmp.Or(p.StopGrace, time.Duration(*s.StopGracePeriod), time.Millisecond) // 0 would be the default
	}
	if deploy.UpdateConfig != nil && deploy.UpdateConfig.Order == "stop-first" {
		p.StopFirst = true
	}
}

func (s *service) readCPUAndSwap(limits *types.Resource) {
	if !s.follows(cluster.ComposeCPUAndSwap) {
		return
	}
	p, memory := &s.process, cmp.Or(int64(limits.MemoryBytes), int64(s.MemLimit), s.process.MemoryBytes)
	if cores := cmp.Or(float64(limits.NanoCPUs), float64(s.CPUS)); cores > 0 {
		p.CPULimitMilli = cmp.Or(p.CPULimitMilli, max(cluster.MinCPULimitMilli, int64(math.Round(min(cores*1000, schema.MaxCPUMilli)))))
	}
	switch total := int64(s.MemSwapLimit); {
	case total == 0 || p.SwapBytes != 0:
	case total < 0:
		p.SwapBytes = unlimitedSwapBytes
	case memory == 0 || total < memory:
		s.refuse("memswap_limit", "set mem_limit to at most this size, or use x-paas.swap", "it is the sum of the memory limit and the swap")
	default:
		p.SwapBytes = total - memory
	}
}

// unlimitedSwapBytes is more swap than a host has.
const unlimitedSwapBytes = 1 << 40

func (s *service) readReplicas() {
	if n := cmp.Or(s.deploy().Replicas, s.Scale); n != nil {
		s.out.Replicas[s.processType()] = *n
	}
	if mode := s.deploy().Mode; mode != "" && mode != "replicated" {
		s.refuse("deploy.mode", "set deploy.replicas; paas spreads them over the nodes", "%.20s is not supported", mode)
	}
}

// check returns the health check: that of x-paas, else healthcheck, else the image's.
func (s *service) check(stated *cluster.Check) cluster.Check {
	c := cluster.Check{Kind: cluster.CheckImage}
	if h := s.HealthCheck; h != nil {
		duration := func(d *types.Duration) time.Duration { return time.Duration(*cmp.Or(d, new(types.Duration))) }
		c.Interval, c.Timeout, c.Failures = duration(h.Interval), cmp.Or(duration(h.Timeout), checkTimeout), int(min(*cmp.Or(h.Retries, new(uint64)), 1000))
		if c.Timeout < time.Second || c.Interval > 0 && c.Interval < time.Second {
			s.note("healthcheck", "", "an interval or timeout below 1s is raised to 1s")
		}
		if start := duration(h.StartPeriod); start > cluster.ServiceBootLimit-time.Minute {
			c.Boot = start + time.Minute
		}
		switch test := append(slices.Clone(h.Test), ""); {
		case h.Disable || test[0] == "NONE":
			c = (cluster.Check{})
			if s.process.Port != 0 || s.public != nil {
				c.Kind = cluster.CheckTCP
			}
		case test[0] == "CMD" && len(h.Test) > 1:
			c.Kind, c.Command = cluster.CheckCommand, s.hide(h.Test[1:])
		case test[0] == "CMD-SHELL" && len(h.Test) > 1:
			c.Kind, c.Command = cluster.CheckCommand, []string{"/bin/sh", "-c", strings.Join(s.hide(h.Test[1:]), " ")}
		case len(h.Test) > 0:
			s.refuse("healthcheck.test", `write it as ["CMD", "PROGRAM", "ARGUMENT"]`, "it must be NONE, or CMD or CMD-SHELL with a command")
		}
	}
	if stated == nil {
		return c
	}
	if raw, _ := s.ext.settings["check"].(map[string]any); raw["kind"] != nil || raw["path"] != nil || raw["command"] != nil {
		c = cluster.Check{Kind: stated.Kind, Path: stated.Path, Command: s.hide(stated.Command)}
	}
	c.Boot, c.Interval = cmp.Or(stated.Boot, c.Boot), cmp.Or(stated.Interval, c.Interval)
	c.Timeout, c.Failures = cmp.Or(stated.Timeout, c.Timeout), cmp.Or(stated.Failures, c.Failures)
	return c
}

func (s *service) container() *cluster.Container {
	c := &cluster.Container{NoInit: s.Init == nil || !*s.Init, User: strings.TrimSuffix(s.User, ":"), Groups: s.GroupAdd, WorkingDir: s.WorkingDir,
		ShmBytes: int64(s.ShmSize), StopSignal: strings.ToUpper(s.StopSignal), TTY: s.Tty || s.StdinOpen, ReadOnly: s.ReadOnly,
		Hostname: s.Hostname, Capabilities: s.capabilities(), FirstRestarts: cluster.ServiceFirstRestarts}
	if c.StopSignal != "" && c.StopSignal[0] >= 'A' && !strings.HasPrefix(c.StopSignal, "SIG") {
		c.StopSignal = "SIG" + c.StopSignal
	}
	if cluster.References(c.Hostname) != nil && concealedVariables(c.Hostname) == nil {
		c.Hostname = ""
		s.note("hostname", "", "ignored, because it uses a variable without a value")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Ulimits)) {
		limit := s.Ulimits[name]
		if name != "nofile" {
			s.note("ulimits."+name, "", "ignored: only nofile can be set")
		} else if c.OpenFiles = cmp.Or(limit.Single, limit.Hard, limit.Soft); c.OpenFiles < 0 || c.OpenFiles > cluster.MaxOpenFiles {
			c.OpenFiles = cluster.MaxOpenFiles
		}
	}
	for _, entry := range slices.Sorted(slices.Values(s.ExtraHosts.AsList("="))) {
		if name, gateway := strings.CutSuffix(entry, "=host-gateway"); gateway && s.uses(name) {
			s.differs("extra_hosts:host-gateway", "run the program on the host as a service, and use its name", "%s needs access to the host", name)
		} else if gateway {
			s.note("extra_hosts:host-gateway", "", "%s is ignored, because containers cannot reach the host", entry)
		} else if s.accept("extra_hosts", cluster.ValidateExtraHost(entry)) {
			c.ExtraHosts = append(c.ExtraHosts, entry)
		}
	}
	for _, option := range s.SecurityOpt {
		if strings.HasPrefix(option, "label") {
			s.note("security_opt:"+option, "", "%s is ignored", option)
		} else if !strings.HasPrefix(option, "no-new-privileges") { // every container has that
			s.refuse("security_opt:"+option, "remove it", "%s needs access to the host", option)
		}
	}
	return c
}

func (s *service) capabilities() []string {
	bare := func(name string) string { return strings.TrimPrefix(strings.ToUpper(name), "CAP_") }
	all := slices.Clone(dockerCapabilities)
	for _, name := range s.CapDrop {
		all = slices.DeleteFunc(all, func(c string) bool { return bare(name) == c || bare(name) == "ALL" })
		if bare(name) == "ALL" || slices.Contains(cluster.DefaultCapabilities(), bare(name)) {
			s.note("cap_drop:"+name, "", "every container keeps %s", strings.Join(cluster.DefaultCapabilities(), ", "))
		}
	}
	for _, name := range s.CapAdd {
		if slices.Contains(cluster.OptionalCapabilities(), bare(name)) {
			all = append(all, bare(name))
		} else if !slices.Contains(cluster.DefaultCapabilities(), bare(name)) {
			s.refuse("cap_add:"+name, "remove it; many images run without it", "capability %s needs access to the host", bare(name))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
