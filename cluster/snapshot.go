package cluster

import "paas/cluster/radix"

// Snapshot is a State as plain data in canonical order: what Raft snapshots,
// backups and exports hold. Equal states give equal Snapshots.
type Snapshot struct {
	Index       uint64       `json:"index"`
	Sequence    uint64       `json:"sequence"`
	Settings    Settings     `json:"settings"`
	Apps        []App        `json:"apps"`
	Releases    []Release    `json:"releases"`
	Builds      []Build      `json:"builds"`
	Deployments []Deployment `json:"deployments"`
	Allocations []Allocation `json:"allocations"`
	Nodes       []Node       `json:"nodes"`
	Domains     []Domain     `json:"domains"`
	Volumes     []Volume     `json:"volumes"`
	Tokens      []Token      `json:"tokens"`
	Events      []Event      `json:"events"`
	Files       []File       `json:"files"`
	Locks       []Lock       `json:"locks"`
	// Snapshots of versions before these tables have none of them, which is empty.
	Joins   []Join    `json:"joins"`
	Removed []Removed `json:"removed"`

	Repositories []Repository `json:"repositories"`
	// Certificates are left out when there are none: older servers do not know them.
	Certificates []Certificate `json:"certificates,omitempty"`
	// So are these.
	Users        []User          `json:"users,omitempty"`
	Drains       []Drain         `json:"drains,omitempty"`
	AlertRules   []AlertRule     `json:"alert_rules,omitempty"`
	Alerts       []Alert         `json:"alerts,omitempty"`
	AlertTargets []AlertTarget   `json:"alert_targets,omitempty"`
	Silences     []Silence       `json:"silences,omitempty"`
	Provider     *Provider       `json:"provider,omitempty"`
	Archives     []Archive       `json:"archives,omitempty"`
	Backups      *BackupSettings `json:"backups,omitempty"`
	DNSAccount   *DNSAccount     `json:"dns_account,omitempty"`
	Upgrade      *RollingUpgrade `json:"upgrade,omitempty"`

	RegistryLogins []RegistryLogin `json:"registry_logins,omitempty"`
	HostKey        *HostKey        `json:"host_key,omitempty"`
	GitHubApp      *GitHubApp      `json:"github_app,omitempty"`
	Projects       []Project       `json:"projects,omitempty"`
	Tasks          []Task          `json:"tasks,omitempty"`
}

// Snapshot returns s as plain data.
func (s *State) Snapshot() *Snapshot {
	return &Snapshot{
		Index: s.index, Sequence: s.sequence, Settings: s.settings,
		Apps: values(s.apps), Releases: values(s.releases), Builds: values(s.builds),
		Deployments: values(s.deployments), Allocations: values(s.allocations), Nodes: values(s.nodes),
		Domains: values(s.domains), Volumes: values(s.volumes), Tokens: values(s.tokens), Events: values(s.events),
		Files: values(s.files), Locks: values(s.locks), Joins: values(s.joins), Removed: values(s.removed),
		Repositories: values(s.repositories), Certificates: values(s.certificates), Users: values(s.users),
		Drains:     values(s.drains),
		AlertRules: values(s.alertRules), Alerts: values(s.alerts), AlertTargets: values(s.alertTargets),
		Silences: values(s.silences),
		Provider: s.provider, DNSAccount: s.dnsAccount, Archives: values(s.archives), Backups: s.backups,
		Upgrade: s.upgrade, RegistryLogins: values(s.registryLogins), HostKey: s.hostKey, GitHubApp: s.gitHubApp,
		Projects: values(s.projects), Tasks: values(s.tasks),
	}
}

// State rebuilds the State that p was taken from.
func (p *Snapshot) State() *State {
	d := &Draft{}
	d.s.index, d.s.sequence, d.s.settings = p.Index, p.Sequence, p.Settings
	for _, a := range p.Apps {
		radix.Set(&d.s.apps, a.Name, &a)
	}
	for _, r := range p.Releases {
		d.PutRelease(r)
	}
	for _, b := range p.Builds {
		d.PutBuild(b)
	}
	for _, x := range p.Deployments {
		d.s.index = x.Index
		d.PutDeployment(x)
	}
	d.s.index = p.Index
	for _, a := range p.Allocations {
		d.PutAllocation(a)
	}
	for _, n := range p.Nodes {
		d.PutNode(n)
	}
	for _, x := range p.Domains {
		d.PutDomain(x)
	}
	for _, v := range p.Volumes {
		d.PutVolume(v)
	}
	d.restoreUsers(p)
	d.restoreEvents(p.Events)
	for _, f := range p.Files {
		d.PutFile(f)
	}
	for _, c := range p.Certificates {
		d.PutCertificate(c)
	}
	for _, l := range p.Locks {
		d.PutLock(l)
	}
	for _, j := range p.Joins {
		d.PutJoin(j)
	}
	for _, r := range p.Removed {
		d.PutRemoved(r)
	}
	for _, r := range p.Repositories {
		radix.Set(&d.s.repositories, r.App, &r)
	}
	d.restoreAlerts(p)
	d.restoreIntegrations(p)
	d.PutProvider(p.Provider)
	d.PutDNSAccount(p.DNSAccount)
	d.PutRollingUpgrade(p.Upgrade)
	p.putBackups(d)
	return d.State()
}

func (d *Draft) restoreIntegrations(p *Snapshot) {
	for _, x := range p.Drains {
		d.PutDrain(x)
	}
	for _, l := range p.RegistryLogins {
		d.PutRegistryLogin(l)
	}
	for _, x := range p.Projects {
		d.PutProject(x)
	}
	for _, t := range p.Tasks {
		d.PutTask(t)
	}
	d.PutHostKey(p.HostKey)
	d.PutGitHubApp(p.GitHubApp)
}

func (d *Draft) restoreAlerts(p *Snapshot) {
	for _, r := range p.AlertRules {
		d.PutAlertRule(r)
	}
	for _, a := range p.Alerts {
		d.PutAlert(a)
	}
	for _, t := range p.AlertTargets {
		d.PutAlertTarget(t)
	}
	for _, x := range p.Silences {
		radix.Set(&d.s.silences, x.key(), &x)
	}
}

// restoreEvents puts events back under the keys that they had: several may share an index.
func (d *Draft) restoreEvents(events []Event) {
	last, n := uint64(0), 0
	for _, e := range events {
		if e.Index != last {
			last, n = e.Index, 0
		}
		n++
		radix.Set(&d.s.events, eventKey(e.Index, n), &e)
	}
}

func values[K ~string, V any](t radix.Tree[K, V]) []V {
	out := make([]V, 0, radix.Len(t))
	for v := range radix.Values(t) {
		out = append(out, *v)
	}
	return out
}

func (p *Snapshot) putBackups(d *Draft) {
	d.PutBackupSettings(p.Backups)
	for _, x := range p.Archives {
		d.PutArchive(x)
	}
}
