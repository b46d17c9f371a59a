package command

import (
	"paas/cluster"
)

// SetHostKey stores the cluster's SSH host key, unless it has one: clients remember the first.
type SetHostKey struct {
	By
	Key cluster.HostKey
}

func (c SetHostKey) apply(d *cluster.Draft) (Outcome, error) {
	if c.Key.PublicKey == "" || len(c.Key.Seed.Box) == 0 {
		return Outcome{}, cluster.Invalid("ssh_key", "the host key is incomplete")
	}
	if d.State().HostKey() != nil {
		return Outcome{}, errUnchanged
	}
	d.PutHostKey(&c.Key)
	c.event(d, cluster.Event{Action: "key.host", Text: "SSH host key created"})
	return Outcome{}, nil
}
