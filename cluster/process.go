package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Process has the settings of one process type.
type Process struct {
	// Command is the argument vector; empty means the image's own command. A shell command is ["/bin/sh", "-c", "…"],
	// and runs only inside the container.
	Command []string `json:"command,omitempty"`
	// KeepEntrypoint passes Command as arguments to the image's ENTRYPOINT;
	// otherwise the entrypoint is replaced.
	KeepEntrypoint bool          `json:"keep_entrypoint,omitempty"`
	Port           int           `json:"port,omitempty"` // $PORT; 0 for types that listen on nothing
	Check          Check         `json:"check"`
	MemoryBytes    int64         `json:"memory_bytes"`  // the limit
	CPUMilli       int64         `json:"cpu_milli"`     // weight under CPU contention
	StopGrace      time.Duration `json:"stop_grace_ns"` // SIGTERM to SIGKILL; 0 means DefaultStopGrace
	// CPUReserved is set if a node reserves CPUMilli for each replica: the app asked
	// for it. See Settings.Reserves for releases without it.
	CPUReserved bool `json:"cpu_reserved,omitempty"`
	// ReservedBytes is the part of MemoryBytes that a node reserves for each replica; 0 means all. The rest is for
	// bursts and the page cache.
	ReservedBytes int64 `json:"reserved_bytes,omitempty"`
	// Dynamic is set if the process has ReservedBytes although it is not a static site; see Release.Static.
	Dynamic bool `json:"dynamic,omitempty"`
	// CPULimitMilli is 0 for no limit.
	CPULimitMilli int64 `json:"cpu_limit_milli,omitempty"`
	// SwapBytes is the swap that a replica may use in addition to MemoryBytes, if its node has any.
	SwapBytes int64 `json:"swap_bytes,omitempty"`
	// RestartBytes is the memory use above which a replica is replaced gracefully; 0 means never.
	RestartBytes int64 `json:"restart_bytes,omitempty"`
	// Protocol is used by routers and health checks to connect to Port.
	Protocol Protocol `json:"protocol,omitempty"`
	// Metrics is where each replica offers metrics of its own, in Prometheus' text format:
	// "/metrics" on Port, or ":9100/metrics". "" means nowhere.
	Metrics string `json:"metrics,omitempty"`
	// Constraints say which nodes may run it; all of them have to hold.
	Constraints []Constraint `json:"constraints,omitempty"`
	// Autoscale becomes the app's policy for the type when the release serves; nil leaves
	// that as it is.
	Autoscale *Autoscale `json:"autoscale,omitempty"`
	// Traffic becomes the app's rules in the same way, but for the password, which no release has.
	Traffic *TrafficRules `json:"traffic,omitempty"`
	// StopFirst makes a replica stop before its successor starts, unless its node is down.
	StopFirst bool `json:"stop_first,omitempty"`
	// Manual records which of the settings above were made by command; nil if none.
	Manual *ManualSettings `json:"manual,omitempty"`
	// Job is nil unless the type runs on a schedule.
	Job *Job `json:"job,omitempty"`
	// Container is nil if all of its options have their defaults.
	Container *Container `json:"container,omitempty"`
}

// validate names t in its errors.
func (p Process) validate(t ProcessType) error {
	bad := func(format string, args ...any) error {
		return Invalid("process", "process %s is not valid", t).Because(format, args...)
	}
	switch {
	case p.Port < 0 || p.Port > 65535:
		return bad("port %d is not between 0 and 65535", p.Port)
	case int(p.Protocol) >= len(protocolNames):
		return bad("its protocol is unknown")
	case p.StopGrace < 0 || p.StopGrace > maxWait:
		return bad("stop grace period %s is not between 0 and %s", p.StopGrace, maxWait)
	}
	if err := p.validateSize(bad); err != nil {
		return err
	}
	if p.Metrics != "" {
		if err := ValidateMetrics(p.Metrics); err != nil {
			return err
		}
		if p.Port == 0 && p.Metrics[0] == '/' {
			return bad("it has no port to serve metrics on")
		}
	}
	if len(p.Constraints) > MaxConstraints {
		return bad("it has %d constraints; the limit is %d", len(p.Constraints), MaxConstraints)
	}
	for _, c := range p.Constraints {
		if err := c.Validate(); err != nil {
			return bad("constraint %s: %s", Quote(c.String()), err)
		}
	}
	if p.Autoscale != nil {
		if err := p.Autoscale.ValidateFor(t); err != nil {
			return err
		}
	}
	if p.Traffic != nil {
		if err := p.Traffic.ValidateFor(t); err != nil {
			return err
		}
	}
	for _, arg := range p.Command {
		if strings.ContainsRune(arg, 0) {
			return bad("its command contains a NUL byte")
		}
	}
	if err := p.Container.Validate(); err != nil {
		return err
	}
	return p.Check.validate(p.Port, bad)
}

// RefusedBy returns the first constraint that n does not meet, or nil.
func (p *Process) RefusedBy(n *Node) *Constraint {
	for i := range p.Constraints {
		if !p.Constraints[i].Admits(n) {
			return &p.Constraints[i]
		}
	}
	return nil
}

// Check is a process type's health check.
type Check struct {
	Kind CheckKind `json:"kind"`
	Path string    `json:"path,omitempty"` // CheckHTTP only; starts with "/"
	// Boot is how long a replica may take to its first success; 0 means DefaultBootLimit.
	Boot     time.Duration `json:"boot_ns,omitempty"`
	Interval time.Duration `json:"interval_ns,omitempty"` // once healthy; 0 means DefaultCheckInterval
	Timeout  time.Duration `json:"timeout_ns,omitempty"`  // of one attempt; 0 means DefaultCheckTimeout
	// Failures in a row that make a healthy replica unhealthy; 0 means DefaultCheckFailures.
	Failures int `json:"failures,omitempty"`
	// Command is the argument vector of a CheckCommand.
	Command []string `json:"command,omitempty"`
}

// Equal reports whether c and o have the same settings.
func (c Check) Equal(o Check) bool {
	return c.Kind == o.Kind && c.Path == o.Path && c.Boot == o.Boot && c.Interval == o.Interval &&
		c.Timeout == o.Timeout && c.Failures == o.Failures && slices.Equal(c.Command, o.Command)
}

// NeedsPort reports whether c tests the process's port.
func (c Check) NeedsPort() bool {
	return c.Kind == CheckTCP || c.Kind == CheckHTTP || c.Kind == CheckUDP
}

// Defaults of a process. Heroku's: 60 s to boot (R10), 30 s from SIGTERM to
// SIGKILL (R12). Port 8080 is Fly's and most images'.
const (
	DefaultPort          = 8080
	DefaultMemoryBytes   = 256 << 20
	DefaultCPUMilli      = 100 // a weight: it reserves nothing
	DefaultStopGrace     = 30 * time.Second
	DefaultBootLimit     = 60 * time.Second
	DefaultCheckInterval = 5 * time.Second
	DefaultCheckTimeout  = 5 * time.Second
	DefaultCheckFailures = 3
)

// ManualSettings are the settings of a process type that were made by command. Later releases keep them, unless the
// app's source has the same setting. A zero field is not set.
type ManualSettings struct {
	MemoryBytes int64  `json:"memory_bytes,omitempty"`
	CPUMilli    int64  `json:"cpu_milli,omitempty"`
	Check       *Check `json:"check,omitempty"`
	Port        int    `json:"port,omitempty"`
	// ReservedBytes is cleared by a later MemoryBytes. The three after it can be Off.
	ReservedBytes int64 `json:"reserved_bytes,omitempty"`
	CPULimitMilli int64 `json:"cpu_limit_milli,omitempty"`
	SwapBytes     int64 `json:"swap_bytes,omitempty"`
	RestartBytes  int64 `json:"restart_bytes,omitempty"`
	// Job is set if the process type is a job that was added by command.
	Job *ManualJob `json:"job,omitempty"`
}

// Merge returns m with the settings that newer has. m may be nil.
func (m *ManualSettings) Merge(newer ManualSettings) ManualSettings {
	if m == nil {
		return newer
	}
	all := *m
	if newer.MemoryBytes != 0 {
		all.ReservedBytes = 0
	}
	for i, size := range all.Sizes() {
		*size.Value = cmp.Or(*newer.Sizes()[i].Value, *size.Value)
	}
	all.Check, all.Port, all.Job = cmp.Or(newer.Check, m.Check), cmp.Or(newer.Port, m.Port), cmp.Or(newer.Job, m.Job)
	return all
}

// Except returns m without the settings that declared has.
func (m ManualSettings) Except(declared ManualSettings) ManualSettings {
	for i, size := range declared.Sizes() {
		if *size.Value != 0 {
			*m.Sizes()[i].Value = 0
		}
	}
	if declared.Port != 0 {
		m.Port = 0
	}
	if declared.Check != nil {
		m.Check = nil
	}
	return m
}

// With returns p with the settings of m, which it adds to p.Manual.
func (p Process) With(m ManualSettings) Process {
	if m == (ManualSettings{}) {
		return p
	}
	p.Manual = new(p.Manual.Merge(m))
	p.resize(m)
	p.Port = cmp.Or(m.Port, p.Port)
	if m.Check != nil {
		p.Check = *m.Check
	}
	if m.Job != nil {
		p.Command, p.Job = m.Job.Command, new(m.Job.Job)
	}
	return p
}

// ManualSettingsOf returns the manual settings that an app's next release inherits, by process type.
func (s *State) ManualSettingsOf(app *App) map[ProcessType]ManualSettings {
	r, err := s.Release(app.Name, app.Current)
	if err != nil {
		return app.Manual
	}
	all := map[ProcessType]ManualSettings{}
	for t, p := range r.Processes { // each type once: order does not matter
		if p.Manual != nil {
			all[t] = *p.Manual
		}
	}
	return all
}

// CommitVariables returns the variables that hold a release's commit: paas's own, Heroku's and Dokku's.
func CommitVariables() []string { return []string{"PAAS_COMMIT", "SOURCE_VERSION", "GIT_REV"} }

// String describes c with the settings that differ from the defaults: "http /up, boot 2m0s".
func (c Check) String() string {
	text := strings.TrimSpace(c.Kind.String() + " " + c.Path)
	for i, d := range []time.Duration{c.Boot, c.Interval, c.Timeout} {
		if d != 0 {
			text += ", " + []string{"boot", "interval", "timeout"}[i] + " " + d.String()
		}
	}
	if c.Failures != 0 {
		text += fmt.Sprintf(", failures %d", c.Failures)
	}
	return text
}

// Summary describes the settings of p that can be changed by command: "512 MiB, cpu 0.5, check tcp".
func (p Process) Summary() string {
	text := fmt.Sprintf("%d MiB", p.MemoryBytes>>20)
	others := p.Size()
	others.MemoryBytes = 0
	if p.ReservedBytes == p.MemoryBytes {
		others.ReservedBytes = 0
	}
	for _, part := range others.DescribeSizes() {
		text += ", " + part
	}
	if p.Job != nil {
		return text + ", schedule " + p.Job.Cron
	}
	return text + ", check " + p.Check.String()
}
