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
	Catalogs       []Catalog       `json:"catalogs,omitempty"`
	HostKey        *HostKey        `json:"host_key,omitempty"`
	GitHubApp      *GitHubApp      `json:"github_app,omitempty"`
	Projects       []Project       `json:"projects,omitempty"`
	Tasks          []Task          `json:"tasks,omitempty"`

	DestroyedApps []DestroyedApp `json:"destroyed_apps,omitempty"`
	LastEdit      uint64         `json:"last_edit,omitempty"`
}

// Snapshot returns s as plain data.
func (s *State) Snapshot() *Snapshot {
	p := &Snapshot{}
	for _, t := range p.tables(s.Draft(s.index)) {
		t.save()
	}
	return p
}

// State rebuilds the State that p was taken from.
func (p *Snapshot) State() *State {
	d := &Draft{}
	for _, t := range p.tables(d) {
		t.restore()
	}
	return d.State()
}

// table copies one part of a state to a snapshot, or back.
type table struct{ save, restore func() }

// tables pairs each field of p with its place in d.
func (p *Snapshot) tables(d *Draft) []table {
	s := &d.s
	return []table{
		oneValue(&p.Index, &s.index),
		oneValue(&p.Sequence, &s.sequence),
		oneValue(&p.LastEdit, &s.lastEdit),
		oneValue(&p.Settings, &s.settings),
		manyRecords(&p.Apps, s.apps, d.restoreApp),
		manyRecords(&p.Releases, s.releases, d.PutRelease),
		manyRecords(&p.Builds, s.builds, d.PutBuild),
		manyRecords(&p.Deployments, s.deployments, d.setDeployment),
		manyRecords(&p.Allocations, s.allocations, d.PutAllocation),
		manyRecords(&p.Nodes, s.nodes, d.PutNode),
		manyRecords(&p.Domains, s.domains, d.PutDomain),
		manyRecords(&p.Volumes, s.volumes, d.PutVolume),
		manyRecords(&p.Tokens, s.tokens, d.PutToken),
		manyRecords(&p.Users, s.users, d.PutUser),
		{save: func() { p.Events = values(s.events) }, restore: func() { d.restoreEvents(p.Events) }},
		manyRecords(&p.Files, s.files, d.PutFile),
		manyRecords(&p.Certificates, s.certificates, d.PutCertificate),
		manyRecords(&p.Locks, s.locks, d.PutLock),
		manyRecords(&p.Joins, s.joins, d.PutJoin),
		manyRecords(&p.Removed, s.removed, d.PutRemoved),
		manyRecords(&p.Repositories, s.repositories, d.restoreRepository),
		manyRecords(&p.AlertRules, s.alertRules, d.PutAlertRule),
		manyRecords(&p.Alerts, s.alerts, d.PutAlert),
		manyRecords(&p.AlertTargets, s.alertTargets, d.PutAlertTarget),
		manyRecords(&p.Silences, s.silences, d.restoreSilence),
		manyRecords(&p.Catalogs, s.catalogs, d.PutCatalog),
		manyRecords(&p.Drains, s.drains, d.PutDrain),
		manyRecords(&p.RegistryLogins, s.registryLogins, d.PutRegistryLogin),
		manyRecords(&p.Projects, s.projects, d.PutProject),
		manyRecords(&p.Tasks, s.tasks, d.PutTask),
		manyRecords(&p.DestroyedApps, s.destroyedApps, d.putDestroyedApp),
		manyRecords(&p.Archives, s.archives, d.PutArchive),
		oneValue(&p.Provider, &s.provider),
		oneValue(&p.Backups, &s.backups),
		oneValue(&p.DNSAccount, &s.dnsAccount),
		oneValue(&p.Upgrade, &s.upgrade),
		oneValue(&p.HostKey, &s.hostKey),
		oneValue(&p.GitHubApp, &s.gitHubApp),
	}
}

func oneValue[V any](saved, live *V) table {
	return table{save: func() { *saved = *live }, restore: func() { *live = *saved }}
}

// manyRecords restores each record with put, which also rebuilds the secondary indexes.
func manyRecords[K ~string, V any](saved *[]V, live radix.Tree[K, V], put func(V)) table {
	return table{
		save: func() { *saved = values(live) },
		restore: func() {
			for _, v := range *saved {
				put(v)
			}
		},
	}
}

func values[K ~string, V any](t radix.Tree[K, V]) []V {
	out := make([]V, 0, radix.Len(t))
	for v := range radix.Values(t) {
		out = append(out, *v)
	}
	return out
}

// The Put methods of these records would stamp a new index, or remove expired records.

func (d *Draft) restoreApp(a App)               { radix.Set(&d.s.apps, a.Name, &a) }
func (d *Draft) restoreRepository(r Repository) { radix.Set(&d.s.repositories, r.App, &r) }
func (d *Draft) restoreSilence(x Silence)       { radix.Set(&d.s.silences, x.key(), &x) }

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
