package cluster

import (
	"slices"

	"paas/cluster/radix"
)

// ProjectName is the name of a Compose project.
type ProjectName string

const (
	// ProcessMain is the process type of a Compose service that is not public.
	ProcessMain ProcessType = "main"
	// MaxServices limits the services of a project, each of which may be linked to all others.
	MaxServices = MaxLinks
	// LevelProjectRevisions is the feature level of ProjectMember.Revision.
	LevelProjectRevisions = 5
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
	// Revision is the revision of the rules by which clients translate the project's files. A project keeps the one that it
	// was created with, so that an upgrade of paas does not change what its files mean.
	Revision int `json:"revision,omitempty"`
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
	Keys []string `json:"keys,omitempty"`
	// Domains are identified by Domain.HostPath.
	Domains []string `json:"domains,omitempty"`
	// Links are identified by Link.Host, which survives a rename.
	Links    []Hostname `json:"links,omitempty"`
	Ports    []int      `json:"ports,omitempty"`
	UDPPorts []int      `json:"udp_ports,omitempty"`
	// Mounts are the paths at which the app mounts volumes. Volumes are the app's own volumes, which other services
	// find by name. A volume stays in the list when it leaves the file, because its data stays too.
	Mounts    []string      `json:"mounts,omitempty"`
	Volumes   []VolumeName  `json:"volumes,omitempty"`
	Autoscale []ProcessType `json:"autoscale,omitempty"`
}

// HasPort reports whether the file has opened p.
func (o Owned) HasPort(p PublicPort) bool {
	if p.UDP {
		return slices.Contains(o.UDPPorts, p.Public)
	}
	return slices.Contains(o.Ports, p.Public)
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
