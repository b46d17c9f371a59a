package command

import (
	"fmt"
	"slices"
	"time"

	"paas/cluster"
)

// PutCertificate stores a certificate for routers. It removes the certificates whose names it all covers, because they
// would never be served again.
type PutCertificate struct {
	By
	Certificate cluster.Certificate // CreatedAt and CreatedBy are By's
}

func (c PutCertificate) apply(d *cluster.Draft) (Outcome, error) {
	x := c.Certificate
	if err := x.Validate(); err != nil {
		return Outcome{}, err
	}
	if _, err := d.State().Certificate(x.ID); err == nil {
		return Outcome{}, errUnchanged // the ID is the fingerprint of all that clients see
	}
	for old := range d.State().Certificates() {
		if !slices.ContainsFunc(old.Names, func(n cluster.Hostname) bool { return !slices.Contains(x.Names, n) }) {
			d.RemoveCertificate(old.ID)
		}
	}
	x.CreatedAt, x.CreatedBy = c.At, c.Actor
	d.PutCertificate(x)
	c.event(d, cluster.Event{Action: "certificate.added", Target: string(x.ID),
		Text: fmt.Sprintf("certificate for %s added, valid until %s", nameText(x.Names), x.NotAfter.Format(time.DateOnly))})
	return Outcome{}, nil
}

// RemoveCertificate drops an uploaded certificate. It is refused while a wildcard domain
// needs it.
type RemoveCertificate struct {
	By
	ID cluster.CertificateID
}

func (c RemoveCertificate) apply(d *cluster.Draft) (Outcome, error) {
	x, err := d.State().Certificate(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveCertificate(c.ID)
	left := d.State().Coverage()
	for dom := range d.State().Domains() {
		if dom.Host.Wildcard() && left.Of(dom.Host) == nil {
			return Outcome{}, cluster.Conflict("certificate_needed", "certificate %s cannot be removed", c.ID).
				Because("domain %s of app %s uses it", dom.Host, dom.App).
				WithHint(fmt.Sprintf("add a replacement first: paas certs add cert.pem key.pem\n"+
					"or remove the domain: paas domains remove '%s' -a %s", dom.Host, dom.App))
		}
	}
	c.event(d, cluster.Event{Action: "certificate.removed", Target: string(c.ID),
		Text: "certificate for " + nameText(x.Names) + " removed"})
	return Outcome{}, nil
}

// nameText names the first host and counts the others.
func nameText(names []cluster.Hostname) string {
	if len(names) == 1 {
		return string(names[0])
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}

// SetDNSAccount sets the DNS account through which the cluster obtains a wildcard certificate for the apps' domain.
type SetDNSAccount struct {
	By
	Account cluster.DNSAccount // CreatedAt and CreatedBy are By's
}

func (c SetDNSAccount) apply(d *cluster.Draft) (Outcome, error) {
	a := c.Account
	if err := a.Validate(); err != nil {
		return Outcome{}, err
	}
	if len(a.Secret.Box) == 0 || len(a.Secret.Box) > maxSecretBytes || len(a.OrderKey.Box) == 0 ||
		len(a.OrderKey.Box) > maxSecretBytes {
		return Outcome{}, cluster.Invalid("dns_secret", "the DNS account secret is missing or too long")
	}
	a.CreatedAt, a.CreatedBy = c.At, c.Actor
	d.PutDNSAccount(&a)
	c.event(d, cluster.Event{Action: "dns_account.set", Target: a.Provider,
		Text: "the wildcard certificate for apps will be ordered through " + a.Provider})
	return Outcome{}, nil
}

// RemoveDNSAccount removes the account. The certificate stays until its renewal would be due.
type RemoveDNSAccount struct{ By }

func (c RemoveDNSAccount) apply(d *cluster.Draft) (Outcome, error) {
	a := d.State().DNSAccount()
	if a == nil {
		return Outcome{}, errUnchanged
	}
	d.PutDNSAccount(nil)
	c.event(d, cluster.Event{Action: "dns_account.removed", Target: a.Provider,
		Text: "DNS account at " + a.Provider + " removed"})
	return Outcome{}, nil
}

const (
	// maxFileBytes bounds an entry of the certificate storage: chains and keys have
	// a few KiB.
	maxFileBytes = 1 << 20
	// maxLockTTL limits the time for which a dead holder can block others.
	maxLockTTL = 10 * time.Minute
)

// The certificate storage creates no audit events. Routers own it, and its locks change every few seconds while a
// certificate is ordered.

// PutFile writes an entry of the certificate storage.
type PutFile struct {
	By
	Key   string
	Value cluster.Secret
}

func (c PutFile) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Key); err != nil {
		return Outcome{}, err
	}
	if len(c.Value.Box) == 0 || len(c.Value.Box) > maxFileBytes {
		return Outcome{}, cluster.Invalid("file", "file %s is too large: %d bytes", c.Key, len(c.Value.Box)).
			Because("the limit is %d", maxFileBytes)
	}
	d.PutFile(cluster.File{Key: c.Key, Value: c.Value, ModifiedAt: c.At})
	return Outcome{}, nil
}

// DeleteFile removes an entry and everything below it.
type DeleteFile struct {
	By
	Key string
}

func (c DeleteFile) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Key); err != nil {
		return Outcome{}, err
	}
	s, found := d.State(), false
	if _, ok := s.File(c.Key); ok {
		d.RemoveFile(c.Key)
		found = true
	}
	for f := range s.Files(c.Key + "/") {
		d.RemoveFile(f.Key)
		found = true
	}
	if !found {
		return Outcome{}, errUnchanged
	}
	return Outcome{}, nil
}

// AcquireLock takes or renews a lease until At+TTL. It is refused with KindConflict while another holder's lease is
// valid.
type AcquireLock struct {
	By
	Name   string
	Holder string
	TTL    time.Duration
}

func (c AcquireLock) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Name); err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateLine("holder", c.Holder); err != nil {
		return Outcome{}, err
	}
	if c.TTL <= 0 || c.TTL > maxLockTTL {
		return Outcome{}, cluster.Invalid("ttl", "lock %s cannot be held for %s", c.Name, c.TTL).Because("the limit is %s", maxLockTTL)
	}
	s := d.State()
	if l, ok := s.Lock(c.Name); ok && l.Holder != c.Holder && l.ExpiresAt.After(c.At) {
		return Outcome{}, cluster.Conflict("lock_held", "lock %s is held", c.Name).
			Because("%s holds it until %s", l.Holder, l.ExpiresAt.Format(time.RFC3339))
	}
	for l := range s.Locks() { // nothing else removes the leases of dead holders
		if !l.ExpiresAt.After(c.At) {
			d.RemoveLock(l.Name)
		}
	}
	d.PutLock(cluster.Lock{Name: c.Name, Holder: c.Holder, ExpiresAt: c.At.Add(c.TTL)})
	return Outcome{}, nil
}

// ReleaseLock releases a lease. Not holding it is not an error.
type ReleaseLock struct {
	By
	Name   string
	Holder string
}

func (c ReleaseLock) apply(d *cluster.Draft) (Outcome, error) {
	l, ok := d.State().Lock(c.Name)
	if !ok || l.Holder != c.Holder {
		return Outcome{}, errUnchanged
	}
	d.RemoveLock(c.Name)
	return Outcome{}, nil
}
