package command

import (
	"paas/cluster"
)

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
	c.record(d, cluster.Event{Action: "dns_account.set", Target: a.Provider}, a.Provider)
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
	c.record(d, cluster.Event{Action: "dns_account.removed", Target: a.Provider}, a.Provider)
	return Outcome{}, nil
}
