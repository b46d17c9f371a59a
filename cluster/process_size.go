package cluster

import (
	"cmp"
	"fmt"
)

// The default size in an app that is Elastic. The reservation is what an idle Node or Python server uses.
const (
	ElasticMemoryBytes   = 512 << 20
	ElasticReservedBytes = 32 << 20
)

// MinCPULimitMilli is the lowest CPU limit that Docker accepts.
const MinCPULimitMilli = 10

// Off is the value of a manual setting that removes a CPU reservation or limit, swap or a restart threshold.
const Off = -1

// A Size points to one of the ManualSettings for memory or CPU.
type Size struct {
	// Name is its key in paas.toml.
	Name  string
	Value *int64
	// Cores is set if Value is in milli-CPU, and not in bytes.
	Cores bool
	// Optional is set if Value can be Off.
	Optional bool
}

// Sizes returns the settings of m for memory and CPU, always in the same order.
func (m *ManualSettings) Sizes() []Size {
	return []Size{
		{Name: "memory", Value: &m.MemoryBytes},
		{Name: "reservation", Value: &m.ReservedBytes},
		{Name: "cpu", Value: &m.CPUMilli, Cores: true, Optional: true},
		{Name: "cpu_limit", Value: &m.CPULimitMilli, Cores: true, Optional: true},
		{Name: "swap", Value: &m.SwapBytes, Optional: true},
		{Name: "restart_above", Value: &m.RestartBytes, Optional: true},
	}
}

// DescribeSizes returns a text such as "memory 512M" for each size that m has.
func (m ManualSettings) DescribeSizes() (all []string) {
	for _, s := range m.Sizes() {
		switch n := *s.Value; {
		case n == 0:
		case n == Off:
			all = append(all, s.Name+" off")
		case s.Cores:
			all = append(all, fmt.Sprintf("%s %g", s.Name, float64(n)/1000))
		default:
			all = append(all, fmt.Sprintf("%s %dM", s.Name, n>>20))
		}
	}
	return all
}

// NeedsLevelSizes reports whether m has a setting that older servers cannot store.
func (m ManualSettings) NeedsLevelSizes() bool {
	return cmp.Or(m.ReservedBytes, m.CPULimitMilli, m.SwapBytes, m.RestartBytes) != 0 || m.CPUMilli == Off
}

// Size returns the settings of p for memory and CPU. It omits a CPU weight that reserves nothing.
func (p Process) Size() ManualSettings {
	m := ManualSettings{MemoryBytes: p.MemoryBytes, ReservedBytes: p.ReservedBytes, CPULimitMilli: p.CPULimitMilli,
		SwapBytes: p.SwapBytes, RestartBytes: p.RestartBytes}
	if p.CPUReserved {
		m.CPUMilli = p.CPUMilli
	}
	return m
}

func (p *Process) resize(m ManualSettings) {
	if m.MemoryBytes != 0 {
		p.MemoryBytes = m.MemoryBytes
		if p.ReservedBytes > 0 { // Release.Static relies on it
			p.ReservedBytes = m.MemoryBytes
		}
	}
	if m.ReservedBytes != 0 {
		p.Reserve(m.ReservedBytes)
	}
	if m.CPUMilli == Off {
		p.CPUMilli, p.CPUReserved = DefaultCPUMilli, false
	} else if m.CPUMilli != 0 {
		p.CPUMilli, p.CPUReserved = m.CPUMilli, true
	}
	p.CPULimitMilli = max(0, cmp.Or(m.CPULimitMilli, p.CPULimitMilli))
	p.SwapBytes = max(0, cmp.Or(m.SwapBytes, p.SwapBytes))
	p.RestartBytes = max(0, cmp.Or(m.RestartBytes, p.RestartBytes))
}

// Adjusted returns the process type t of r with manual settings. A limit alone reserves all of it, unless paas.toml has a
// reservation.
func (r *Release) Adjusted(t ProcessType, m ManualSettings) Process {
	p := r.Processes[t].With(m)
	if declared := r.Declared(t).ReservedBytes; declared != 0 && r.Declaration == nil && m.MemoryBytes != 0 && m.ReservedBytes == 0 {
		p.Reserve(declared)
	}
	return p
}

// Reserve sets the memory reservation of p, to at most its limit.
func (p *Process) Reserve(bytes int64) {
	p.Dynamic = p.Dynamic || p.ReservedBytes == 0
	p.ReservedBytes = min(bytes, p.MemoryBytes)
}

// Burstable reports whether p may use more memory than it reserves.
func (p Process) Burstable() bool { return p.ReservedBytes > 0 && p.ReservedBytes < p.MemoryBytes }

// FullLoadMilli returns the CPU use of a replica that counts as 100%: its reservation or one core, but at most its limit.
func (p Process) FullLoadMilli() int64 {
	full := cmp.Or(p.Size().CPUMilli, 1000)
	return min(full, cmp.Or(p.CPULimitMilli, full))
}

func (p Process) validateSize(bad func(format string, args ...any) error) error {
	switch {
	case p.MemoryBytes < MinMemoryBytes || p.MemoryBytes > maxMemoryBytes:
		return bad("memory of %d bytes is not between 6 MiB and 64 TiB", p.MemoryBytes)
	case p.ReservedBytes < 0 || p.ReservedBytes > p.MemoryBytes:
		return bad("reserved memory of %d bytes is not between 0 and the memory limit, %d", p.ReservedBytes, p.MemoryBytes)
	case p.CPUMilli < 0 || p.CPUMilli > maxCPUMilli:
		return bad("CPU reservation %dm is not between 0 and %dm", p.CPUMilli, maxCPUMilli)
	case p.CPULimitMilli != 0 && (p.CPULimitMilli < MinCPULimitMilli || p.CPULimitMilli > maxCPUMilli):
		return bad("CPU limit %dm is not between %dm and %dm", p.CPULimitMilli, MinCPULimitMilli, maxCPUMilli)
	case p.SwapBytes < 0 || p.SwapBytes > maxMemoryBytes:
		return bad("swap of %d bytes is not between 0 and 64 TiB", p.SwapBytes)
	case p.RestartBytes != 0 && (p.RestartBytes < MinMemoryBytes || p.RestartBytes > maxMemoryBytes):
		return bad("restart threshold of %d bytes is not between 6 MiB and 64 TiB", p.RestartBytes)
	}
	return nil
}

// IsElastic reports whether app is Elastic, or becomes so with its first release.
func (s *State) IsElastic(app *App) bool {
	return app.Elastic || app.Latest == 0 && app.Service == nil && s.Supports(LevelSizes)
}

// ElasticMemory returns the default memory limit in an Elastic app: three quarters of the largest node, between
// DefaultMemoryBytes and ElasticMemoryBytes.
func (s *State) ElasticMemory() int64 {
	limit := int64(DefaultMemoryBytes)
	for n := range s.Nodes() {
		if n.Apps {
			limit = max(limit, n.MemoryBytes*3/4&^(32<<20-1))
		}
	}
	return min(limit, ElasticMemoryBytes)
}
