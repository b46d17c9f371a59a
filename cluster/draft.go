package cluster

import (
	"maps"
	"time"

	"paas/cluster/radix"
)

// Draft is a State being made from another by package store, and by nobody
// else. Put methods take ownership of what they are given: copy before you
// change what a State returned. A Draft is not safe for concurrent use.
type Draft struct {
	s      State
	events int
}

// Draft begins the state at Raft index.
func (s *State) Draft(index uint64) *Draft {
	d := &Draft{s: *s}
	d.s.index = index
	return d
}

// State is the view so far; reads see the draft's own writes. The returned value
// stays valid and does not change when the draft goes on.
func (d *Draft) State() *State {
	s := d.s
	return &s
}

// NextSequence gives the next number for a build, deployment or allocation.
func (d *Draft) NextSequence() uint64 {
	d.s.sequence++
	return d.s.sequence
}

// PutSettings replaces what the whole cluster shares.
func (d *Draft) PutSettings(s Settings) { d.s.settings = s }

// PutApp stores a and stamps its index.
func (d *Draft) PutApp(a App) { a.Index = d.s.index; radix.Set(&d.s.apps, a.Name, &a) }

// RemoveApp drops an app with its releases, builds, deployments, domains, drains, allocations,
// refs, silences and the roles in it. Its volumes stay.
func (d *Draft) RemoveApp(name AppName) {
	s := d.State()
	for r := range s.Releases(name) {
		d.RemoveRelease(name, r.Version)
	}
	for b := range s.Builds(name) {
		d.RemoveBuild(b)
	}
	for x := range s.Deployments(name) {
		d.RemoveDeployment(x)
	}
	for a := range s.AllocationsOf(name) {
		d.RemoveAllocation(a)
	}
	for x := range s.DomainsOf(name) {
		d.RemoveDomain(x.HostPath())
	}
	for x := range s.Drains() {
		if x.App == name {
			d.RemoveDrain(x.Name)
		}
	}
	for l := range s.RegistryLoginsOf(name) {
		d.RemoveRegistryLogin(l)
	}
	d.removeRoles(name)
	d.releaseName(name)
	d.recordDestroyed(name)
	radix.Delete(&d.s.repositories, name)
	radix.Delete(&d.s.apps, name)
}

// PutRelease stores r under its app and version, new or changed.
func (d *Draft) PutRelease(r Release) {
	radix.Set(&d.s.releases, releaseKey(r.App, r.Version), &r)
}

// RemoveRelease drops one release of an app; one that is not there is no error, here and below.
func (d *Draft) RemoveRelease(app AppName, v ReleaseVersion) {
	radix.Delete(&d.s.releases, releaseKey(app, v))
}

// PutBuild stores b, new or changed.
func (d *Draft) PutBuild(b Build) {
	k := sequenceKey(b.App, b.ID)
	radix.Set(&d.s.builds, k, &b)
	radix.Set(&d.s.buildOwner, b.ID, &k)
}

// RemoveBuild drops b.
func (d *Draft) RemoveBuild(b *Build) {
	radix.Delete(&d.s.builds, sequenceKey(b.App, b.ID))
	radix.Delete(&d.s.buildOwner, b.ID)
}

// PutDeployment stores x and stamps its index.
func (d *Draft) PutDeployment(x Deployment) {
	x.Index = d.s.index
	d.setDeployment(x)
}

func (d *Draft) setDeployment(x Deployment) {
	k := sequenceKey(x.App, x.ID)
	radix.Set(&d.s.deployments, k, &x)
	radix.Set(&d.s.deployOwner, x.ID, &k)
	radix.Delete(&d.s.activeDeployments, k)
	if !x.State.Ended() {
		radix.Set(&d.s.activeDeployments, k, &x)
	}
}

// RemoveDeployment drops x.
func (d *Draft) RemoveDeployment(x *Deployment) {
	k := sequenceKey(x.App, x.ID)
	radix.Delete(&d.s.deployments, k)
	radix.Delete(&d.s.activeDeployments, k)
	radix.Delete(&d.s.deployOwner, x.ID)
}

// PutAllocation stores a as it is: its indices are the caller's to stamp.
func (d *Draft) PutAllocation(a Allocation) {
	k := sequenceKey(a.App, a.ID)
	if old, ok := radix.Get(d.s.allocations, k); ok && old.Node != a.Node {
		radix.Delete(&d.s.allocationsByNode, string(old.Node)+"/"+k)
	}
	if owner, ok := radix.Get(d.s.allocOwner, a.ID); !ok || *owner != k {
		radix.Set(&d.s.allocOwner, a.ID, new(k))
	}
	radix.Set(&d.s.allocations, k, &a)
	radix.Delete(&d.s.runs, k)
	if a.Run != nil {
		radix.Set(&d.s.runs, k, &a)
	}
	radix.Set(&d.s.allocationsByNode, string(a.Node)+"/"+k, &a)
}

// RemoveAllocation drops a.
func (d *Draft) RemoveAllocation(a *Allocation) {
	k := sequenceKey(a.App, a.ID)
	if old, ok := radix.Get(d.s.allocations, k); ok {
		radix.Delete(&d.s.allocationsByNode, string(old.Node)+"/"+k)
	}
	radix.Delete(&d.s.allocations, k)
	radix.Delete(&d.s.runs, k)
	radix.Delete(&d.s.allocOwner, a.ID)
}

// PutNode stores n, new or changed.
func (d *Draft) PutNode(n Node) {
	radix.Set(&d.s.nodes, n.ID, &n)
	radix.Delete(&d.s.servers, n.ID)
	if n.Server {
		radix.Set(&d.s.servers, n.ID, &n)
	}
}

// RemoveNode drops a node; its allocations stay until they are forgotten. Volumes
// stay, too, but for destroyed ones: nobody is left to remove their data.
func (d *Draft) RemoveNode(id NodeID) {
	for _, v := range d.State().DestroyedOn(id) {
		d.RemoveVolume(v)
	}
	radix.Delete(&d.s.nodes, id)
	radix.Delete(&d.s.servers, id)
}

// PutDomain stores x.
func (d *Draft) PutDomain(x Domain) {
	d.RemoveDomain(x.HostPath()) // it may belong to another app
	radix.Set(&d.s.domains, x.HostPath(), &x)
	radix.Set(&d.s.domainsByApp, string(x.App)+"/"+x.HostPath(), &x)
}

// RemoveDomain removes the domain with the given Domain.HostPath.
func (d *Draft) RemoveDomain(hostPath string) {
	if old, ok := radix.Get(d.s.domains, hostPath); ok {
		radix.Delete(&d.s.domains, hostPath)
		radix.Delete(&d.s.domainsByApp, string(old.App)+"/"+hostPath)
	}
}

// PutVolume stores v, new or changed.
func (d *Draft) PutVolume(v Volume) {
	d.RemoveVolume(&v)
	k := sequenceKey(v.App, v.ID)
	radix.Set(&d.s.volumes, k, &v)
	if v.Destroyed {
		radix.Set(&d.s.destroyedVolumes, k, &v)
	}
	if len(v.Guests) > 0 {
		radix.Set(&d.s.guestVolumes, k, &v)
	}
}

// RemoveVolume drops the record of v.
func (d *Draft) RemoveVolume(v *Volume) {
	k := sequenceKey(v.App, v.ID)
	radix.Delete(&d.s.volumes, k)
	radix.Delete(&d.s.destroyedVolumes, k)
	radix.Delete(&d.s.guestVolumes, k)
}

// PutToken stores t.
func (d *Draft) PutToken(t Token) { radix.Set(&d.s.tokens, t.ID, &t) }

// RemoveToken drops a token, and with a CI rule the tokens of its jobs.
func (d *Draft) RemoveToken(id TokenID) {
	if rule, ok := radix.Get(d.s.tokens, id); ok && rule.CI != nil {
		for t := range d.State().Tokens() {
			if t.Rule == id {
				radix.Delete(&d.s.tokens, t.ID)
			}
		}
	}
	radix.Delete(&d.s.tokens, id)
}

// PutFile stores an entry of the certificate storage.
func (d *Draft) PutFile(f File) { radix.Set(&d.s.files, f.Key, &f) }

// RemoveFile drops exactly the entry of that key.
func (d *Draft) RemoveFile(key string) { radix.Delete(&d.s.files, key) }

// PutCertificate stores an uploaded certificate.
func (d *Draft) PutCertificate(c Certificate) { radix.Set(&d.s.certificates, c.ID, &c) }

// RemoveCertificate drops an uploaded certificate.
func (d *Draft) RemoveCertificate(id CertificateID) {
	radix.Delete(&d.s.certificates, id)
}

// PutLock stores a lease.
func (d *Draft) PutLock(l Lock) { radix.Set(&d.s.locks, l.Name, &l) }

// RemoveLock drops a lease.
func (d *Draft) RemoveLock(name string) { radix.Delete(&d.s.locks, name) }

// KeptEvents bounds the audit kept in the state.
const KeptEvents = 2000

// Event records e at the draft's index and drops the oldest beyond KeptEvents.
func (d *Draft) Event(at time.Time, e Event) {
	d.events++
	e.Index, e.At = d.s.index, at
	d.recordEdit(&e)
	radix.Set(&d.s.events, eventKey(e.Index, d.events), &e)
	for oldest := range radix.From(d.s.events, "") {
		if radix.Len(d.s.events) <= KeptEvents {
			break
		}
		radix.Delete(&d.s.events, oldest)
	}
}

// CloneConfig copies a config map for a Draft's owner to change.
func CloneConfig[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

// Sequence returns the last number used in an ID.
func (s *State) Sequence() uint64 { return s.sequence }

// SkipSequence makes NextSequence continue above n.
func (d *Draft) SkipSequence(n uint64) { d.s.sequence = max(d.s.sequence, n) }
