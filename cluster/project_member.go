package cluster

import (
	"maps"
	"slices"

	"paas/cluster/radix"
)

// ProjectMember makes an app a service of a project.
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
	// Adopted marks an app that a user has added to the project. No file has it, and no apply destroys it.
	Adopted bool `json:"adopted,omitempty"`
	// Declared is set if the file defines the app's process, so that its first release needs a Declaration. It is stored from
	// LevelOrigins on.
	Declared bool `json:"-" cbor:"declared,omitempty"`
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
	// Settings are the names of a database's settings.
	Settings []string `json:"settings,omitempty"`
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

// MembersInOrder returns the apps of a project, each after those that it depends on, and otherwise by service name.
func (s *State) MembersInOrder(name ProjectName) (all []*App) {
	left := s.Members(name)
	var visit func(service string)
	visit = func(service string) {
		if a := left[service]; a != nil {
			delete(left, service)
			for _, earlier := range a.Project.DependsOn {
				visit(earlier)
			}
			all = append(all, a)
		}
	}
	for _, service := range slices.Sorted(maps.Keys(left)) {
		visit(service)
	}
	return all
}

// ProjectOf returns the record of the project that an app or its permanent app belongs to, or nil. a may be nil.
func (s *State) ProjectOf(a *App) *Project {
	if a = s.RootOf(a); a == nil || a.Project == nil {
		return nil
	}
	p, _ := radix.Get(s.projects, a.Project.Name)
	return p
}

// Temporary reports whether an app belongs to a review or a test run. It then has no backups, alerts or scheduled jobs.
func (s *State) Temporary(a *App) bool {
	p := s.ProjectOf(a)
	return a.Child != nil || p != nil && p.Review != nil
}

// Protected reports whether an app belongs to a protected project, or may have the data of one. a may be nil.
func (s *State) Protected(a *App) bool {
	p := s.ProjectOf(s.inUseFor(a))
	return p != nil && s.ProjectProtected(*p) || s.IsRehearsalCopy(a)
}

// ProjectProtected reports whether p is protected. A review environment that may have its parent's secrets and data is as
// protected as that parent.
func (s *State) ProjectProtected(p Project) bool {
	if p.Review != nil && p.Review.Trusted {
		p, _ = s.Project(p.Parent)
	}
	return p.Protected
}

// ProtectorOf returns the protected project that has an app of this name, or has data under it: that of a destroyed service,
// or the other side of a major upgrade. It returns nil if there is none.
func (s *State) ProtectorOf(name AppName) *Project {
	if p := s.ProjectOf(s.inUseFor(s.LookupApp(name))); p != nil && s.ProjectProtected(*p) {
		return p
	}
	for p := range s.Projects() {
		if p.Protected && slices.Contains(p.Former, name) && s.HasLeftovers(name) {
			return p
		}
	}
	return nil
}

// inUseFor returns the database that serves in place of a in a major upgrade, and otherwise a, which may be nil.
func (s *State) inUseFor(a *App) *App {
	for seen := map[*App]bool{}; a != nil && a.Project == nil && !seen[a]; {
		seen[a] = true
		if a.Upgrade != nil && !a.Upgrade.Serves {
			a = s.LookupApp(a.Upgrade.Other)
		} else if a.Successor != "" {
			a = s.AppWithID(a.Successor)
		}
	}
	return a
}

// HasLeftovers reports whether a destroyed app has left a volume or a backup under a name.
func (s *State) HasLeftovers(name AppName) bool {
	app := s.LookupApp(name)
	if app == nil {
		return s.HasData(name)
	}
	left := s.LeftBehind(app)
	return len(left.Archives) > 0 || slices.Contains(slices.Collect(maps.Values(left.Volumes)), true)
}

// FileKeys returns the variables of an app that its Compose file has set, sorted. A rollback can bring back some that have
// left the file.
func (s *State) FileKeys(a *App) []string {
	if a.Project == nil {
		return nil
	}
	if r, ok := radix.Get(s.releases, releaseKey(a.Name, a.Current)); ok && r.Declaration != nil {
		return unionOf(a.Project.Owned.Keys, r.Declaration.Keys)
	}
	return a.Project.Owned.Keys
}

// AwaitsRun reports whether a is a service that runs once, such as a migration, and has not succeeded with its image.
func (s *State) AwaitsRun(a *App) bool {
	current, ok := radix.Get(s.releases, releaseKey(a.Name, a.Current))
	if !ok || current.Declaration == nil || !current.Declaration.Once {
		return false
	}
	job := a.Jobs[current.Declaration.Type()]
	return !slices.ContainsFunc(job.Results, func(run RunResult) bool {
		if !run.InEffect() {
			return false
		}
		r, kept := radix.Get(s.releases, releaseKey(a.Name, run.Release))
		return kept && r.Image.Digest == current.Image.Digest || !kept && job.LastOutcome().InEffect()
	})
}
