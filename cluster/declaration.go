package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Defaults of a Compose service. Few files name a memory limit, so they expect none, and first starts often migrate.
const (
	ServiceMemoryBytes   = 2 << 30
	ServiceReservedBytes = 128 << 20
	ServiceBootLimit     = 5 * time.Minute
	ServiceFirstRestarts = 3
	// serviceFetchTime is what a deployment may take in addition to the boot limit.
	serviceFetchTime = DefaultProgress - DefaultBootLimit
)

// Declaration holds the settings that a Compose file states for a release. Later releases keep it, however their image
// is deployed.
type Declaration struct {
	// Processes has the service's process type, and the release command if there is one. Zero fields get defaults.
	Processes map[ProcessType]Process `json:"processes"`
	Rollout   Rollout                 `json:"rollout,omitzero"`
	Canary    *Canary                 `json:"canary,omitempty"`
	// Keys and Mounts are the config variables and the mount paths that the file sets. A rollback restores them, and
	// the next apply must know that they came from the file.
	Keys   []string `json:"keys,omitempty"`
	Mounts []string `json:"mounts,omitempty"`
	// CopiedDirs are the paths of read-only directories whose files are in the release. A VOLUME there holds no data.
	// It is stored from LevelMountOptions on.
	CopiedDirs []string `json:"copied_dirs,omitempty"`
	// Once makes paas apply run the job for each new release.
	Once bool `json:"once,omitempty"`
	// OmitPort gives a prebuilt image the variable PORT only if Container.PortVariable is set. The server decides it with the
	// app's first release, from LevelOrigins on.
	OmitPort bool `json:"omit_port,omitempty"`
}

// Type returns the process type of the service: web or main.
func (d *Declaration) Type() ProcessType {
	if _, public := d.Processes[ProcessWeb]; public {
		return ProcessWeb
	}
	return ProcessMain
}

// Container returns the container options of the service, or nil. d may be nil.
func (d *Declaration) Container() *Container {
	if d == nil {
		return nil
	}
	return d.Processes[d.Type()].Container
}

// Resolve fills in the defaults. base is the web process of the image or its source, and memoryBytes the default limit.
func (d *Declaration) Resolve(base Process, memoryBytes int64) (map[ProcessType]Process, Rollout) {
	all, rollout := maps.Clone(d.Processes), d.Rollout
	for t, p := range all { // each type once: order does not matter
		if len(p.Command) == 0 {
			p.Command, p.KeepEntrypoint = base.Command, base.KeepEntrypoint
		}
		if t == ProcessWeb {
			p.Port = cmp.Or(p.Port, base.Port, DefaultPort)
		}
		p.MemoryBytes = cmp.Or(p.MemoryBytes, max(memoryBytes, p.ReservedBytes))
		p.ReservedBytes = min(cmp.Or(p.ReservedBytes, ServiceReservedBytes), p.MemoryBytes)
		p.CPUMilli, p.StopGrace = cmp.Or(p.CPUMilli, DefaultCPUMilli), cmp.Or(p.StopGrace, DefaultStopGrace)
		if p.Check.Kind != CheckNone {
			p.Check.Boot = cmp.Or(p.Check.Boot, ServiceBootLimit)
		}
		all[t] = p
	}
	if boot := all[d.Type()].Check.Boot; rollout.Deadline == 0 && boot > DefaultBootLimit {
		rollout.Deadline = boot + serviceFetchTime
	}
	return all, rollout
}

// Stated returns the settings of d that take precedence over manual ones.
func (d *Declaration) Stated() map[ProcessType]ManualSettings {
	all := map[ProcessType]ManualSettings{}
	for t, p := range d.Processes { // each type once: order does not matter
		m := p.Size()
		m.CPUMilli, m.Port = p.CPUMilli, p.Port
		if p.Check.Kind != CheckImage {
			m.Check = &p.Check
		}
		all[t] = m
	}
	return all
}

// ServiceMemory returns the memory limit of a Compose service that states none: ServiceMemoryBytes, or half of the
// largest node. A service keeps its limit when nodes come and go. current may be nil.
func (s *State) ServiceMemory(current *Release) int64 {
	if current != nil && current.Declaration != nil {
		t := current.Declaration.Type()
		if p := current.Processes[t]; current.Declaration.Processes[t].MemoryBytes == 0 && (p.Manual == nil || p.Manual.MemoryBytes == 0) {
			return p.MemoryBytes
		}
	}
	halves := []int64{DefaultMemoryBytes}
	for n := range s.Nodes() {
		if n.Apps {
			halves = append(halves, n.MemoryBytes/2&^(1<<20-1))
		}
	}
	return min(ServiceMemoryBytes, slices.Max(halves))
}

// MountSet is the complete list of an app's mounts, including those of other services' volumes.
type MountSet struct {
	All []ServiceMount `json:"all,omitempty"`
}

// ServiceMount is one entry of a MountSet.
type ServiceMount struct {
	Volume  VolumeID    `json:"volume"`
	Process ProcessType `json:"process"`
	Path    string      `json:"path"`
}

// MountSetOf returns the mounts that an app has now.
func (s *State) MountSetOf(app AppName) *MountSet {
	set := &MountSet{}
	for v := range s.Volumes() {
		for _, a := range v.Attachments() {
			if v.AppOf(a) == app && !v.Destroyed {
				set.All = append(set.All, ServiceMount{v.ID, a.Process, a.Path})
			}
		}
	}
	return set
}
