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
	c.record(d, cluster.Event{Action: "certificate.added", Target: string(x.ID)},
		nameText(x.Names), x.NotAfter.Format(time.DateOnly))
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
				Because("domain %s of app %s uses it", dom.HostPath(), dom.App).
				WithFixes(cluster.NewFix("add a replacement first", "paas certs add cert.pem key.pem"),
					cluster.NewFix("or remove the domain", "paas domains remove '%s' -a %s", dom.HostPath(), dom.App))
		}
	}
	c.record(d, cluster.Event{Action: "certificate.removed", Target: string(c.ID)}, nameText(x.Names))
	return Outcome{}, nil
}

// nameText names the first host and counts the others.
func nameText(names []cluster.Hostname) string {
	if len(names) == 1 {
		return string(names[0])
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}
