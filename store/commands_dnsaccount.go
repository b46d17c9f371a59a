package store

import "paas/cluster"

// SetDNSAccount makes an account at a DNS provider the one with which the cluster gets one
// certificate for all names under the apps' domain.
type SetDNSAccount struct {
	By
	Account cluster.DNSAccount // CreatedAt and CreatedBy are By's
}

// RemoveDNSAccount forgets the account. The certificate stays until its renewal would be due.
type RemoveDNSAccount struct{ By }

func (c SetDNSAccount) apply(d *cluster.Draft) (Outcome, error) {
	a := c.Account
	if err := a.Validate(); err != nil {
		return Outcome{}, err
	}
	if len(a.Secret.Box) == 0 || len(a.Secret.Box) > maxSecretBytes || len(a.OrderKey.Box) == 0 || len(a.OrderKey.Box) > maxSecretBytes {
		return Outcome{}, cluster.Invalid("dns_secret", "the secret of the DNS account is missing, or too long")
	}
	a.CreatedAt, a.CreatedBy = c.At, c.Actor
	d.PutDNSAccount(&a)
	c.event(d, cluster.Event{Action: "dns_account.set", Target: a.Provider, Text: "one certificate for all names of apps is ordered through " + a.Provider})
	return Outcome{}, nil
}

func (c RemoveDNSAccount) apply(d *cluster.Draft) (Outcome, error) {
	a := d.State().DNSAccount()
	if a == nil {
		return Outcome{}, errUnchanged
	}
	d.PutDNSAccount(nil)
	c.event(d, cluster.Event{Action: "dns_account.removed", Target: a.Provider, Text: "no records are written at " + a.Provider + " any more"})
	return Outcome{}, nil
}
