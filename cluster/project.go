package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"paas/cluster/radix"
)

// ProjectName is the name of a Compose project.
type ProjectName string

const (
	// ProcessMain is the process type of a Compose service that is not public.
	ProcessMain ProcessType = "main"
	// MaxServices limits the services of a project, each of which may be linked to all others.
	MaxServices = MaxLinks
	// maxAliases limits ProjectMember.Aliases.
	maxAliases = 20
)

var (
	projectNameRE = Pattern(`^[a-z0-9][a-z0-9_-]{0,62}$`)
	serviceNameRE = Pattern(`^[a-zA-Z0-9._-]{1,63}$`)
	aliasRE       = Pattern(`^[a-z0-9_][a-z0-9_-]{0,62}(\.[a-z0-9_][a-z0-9_-]{0,62}){0,3}$`)
)

// Validate checks n against the rules of the Compose Specification.
func (n ProjectName) Validate() error {
	if !projectNameRE().MatchString(string(n)) {
		return Invalid("project", "project name %s is not valid", Quote(string(n))).
			Because("a name must be at most 63 lowercase letters, digits, dashes and underscores").
			WithHint("choose another: paas plan -p NAME")
	}
	return nil
}

// Project holds what the services of a Compose project share. It exists from LevelDataOwners on, for as long as the
// project has a service, a volume or a backup.
type Project struct {
	Name ProjectName `json:"name"`
	// Secrets has the generated values by variable. They are not part of an app, because data that was initialized or
	// encrypted with one outlives a failed deployment, and the app itself.
	Secrets map[string]ProjectSecret `json:"secrets,omitempty"`
	// Former lists the names under which destroyed services have left their data, sorted.
	Former []AppName `json:"former,omitempty"`
}

// ProjectSecret is a value that is sealed like a variable of the app with the key SealedFor, which may be gone.
type ProjectSecret struct {
	Value     Secret `json:"value"`
	SealedFor AppKey `json:"sealed_for"`
}

// Project returns the record of a project. If there is none, only its name is set.
func (s *State) Project(name ProjectName) (p Project, exists bool) {
	if found, ok := radix.Get(s.projects, name); ok {
		return *found, true
	}
	return Project{Name: name}, false
}

// PutProject stores p.
func (d *Draft) PutProject(p Project) { radix.Set(&d.s.projects, p.Name, &p) }

// AddFormer records that the project may have data under the name of an app.
func (p *Project) AddFormer(name AppName) {
	p.Former = slices.Sorted(slices.Values(append(withoutName(p.Former, name), name)))
}

// renameFormer makes projects follow their data if another app has taken it over, and is renamed.
func (d *Draft) renameFormer(from, to AppName) {
	for found := range radix.Values(d.State().projects) {
		if p := *found; slices.Contains(p.Former, from) {
			p.AddFormer(to)
			d.PutProject(p)
		}
	}
}

// RemoveEmptyProjects removes the projects whose last service, volume or backup has gone since the state before.
func (d *Draft) RemoveEmptyProjects(before *State) {
	if radix.Len(d.s.apps) >= radix.Len(before.apps) && radix.Len(d.s.volumes) >= radix.Len(before.volumes) &&
		radix.Len(d.s.archives) >= radix.Len(before.archives) {
		return
	}
	s := d.State()
	for p := range radix.Values(s.projects) {
		if len(p.Former) > 0 && len(s.Members(p.Name)) == 0 && !slices.ContainsFunc(p.Former, s.HasData) {
			radix.Delete(&d.s.projects, p.Name)
		}
	}
}

// ProjectMember makes an app a service of a Compose project.
type ProjectMember struct {
	Name    ProjectName `json:"name"`
	Service string      `json:"service"`
	// Aliases are the host names at which the project's apps reach this one, sorted. They may contain underscores.
	Aliases []string `json:"aliases,omitempty"`
	// DependsOn lists the services that paas apply releases first, sorted.
	DependsOn []string `json:"depends_on,omitempty"`
	// Owned is what the file has set.
	Owned Owned `json:"-" cbor:"owned"`
	// Secrets names the secrets of the Project that the service uses, sorted.
	Secrets []string `json:"-" cbor:"secrets,omitempty"`
	// Generated holds the service's secrets below LevelDataOwners. The next apply moves them to the Project, except for a
	// value that differs from the project's.
	Generated map[string]Secret `json:"-" cbor:"generated,omitempty"`
}

// Owned lists the settings of an app that a Compose file has made. They are removed when they leave the file, while
// those that were made by command stay. All lists are sorted.
type Owned struct {
	Keys    []string   `json:"keys,omitempty"`
	Domains []Hostname `json:"domains,omitempty"`
	// Links are identified by Link.Host, which survives a rename.
	Links []Hostname `json:"links,omitempty"`
	Ports []int      `json:"ports,omitempty"`
	// Mounts are the paths at which the app mounts volumes. Volumes are the app's own volumes, which other services
	// find by name. A volume stays in the list when it leaves the file, because its data stays too.
	Mounts    []string      `json:"mounts,omitempty"`
	Volumes   []VolumeName  `json:"volumes,omitempty"`
	Autoscale []ProcessType `json:"autoscale,omitempty"`
}

// Validate checks the names of m.
func (m *ProjectMember) Validate() error {
	if err := m.Name.Validate(); err != nil {
		return err
	}
	for _, name := range append([]string{m.Service}, m.DependsOn...) {
		if !serviceNameRE().MatchString(name) {
			return Invalid("project", "service name %s is not valid", Quote(name)).
				Because("a name must be at most 63 letters, digits, dots, dashes and underscores")
		}
	}
	if len(m.Aliases) > maxAliases || len(m.DependsOn) > MaxServices {
		return Invalid("project", "service %s has too many host names or dependencies", m.Service).
			Because("the limits are %d and %d", maxAliases, MaxServices)
	}
	for _, alias := range m.Aliases {
		if !ValidAlias(alias) {
			return Invalid("project", "host name %s of service %s is not valid", Quote(alias), m.Service)
		}
	}
	return nil
}

// ValidAlias reports whether name can be one of ProjectMember.Aliases.
func ValidAlias(name string) bool { return aliasRE().MatchString(name) && name != "localhost" }

// SameProject reports whether a and b are services of one project.
func (a *App) SameProject(b *App) bool {
	return a.Project != nil && b.Project != nil && a.Project.Name == b.Project.Name
}

// Members returns the apps of a project by service name, without those that are being destroyed.
func (s *State) Members(name ProjectName) map[string]*App {
	members := map[string]*App{}
	for a := range s.Apps() {
		if a.Project != nil && a.Project.Name == name && !a.Destroying {
			members[a.Project.Service] = a
		}
	}
	return members
}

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
		m := ManualSettings{MemoryBytes: p.MemoryBytes, CPUMilli: p.CPUMilli}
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
