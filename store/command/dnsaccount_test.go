package command

import (
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func dnsAccount(provider string) SetDNSAccount {
	return SetDNSAccount{By: by(1), Account: cluster.DNSAccount{Provider: provider, Secret: sealed("s"), OrderKey: sealed("k")}}
}

func TestDNSAccounts(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand())
	r.same(RemoveDNSAccount{By: by(1)})
	r.must(dnsAccount(cluster.DNSHetzner))
	if a := r.state.Snapshot().State().DNSAccount(); a == nil || a.Provider != cluster.DNSHetzner || !a.CreatedAt.Equal(by(1).At) {
		t.Errorf("account = %+v", a)
	}
	open := dnsAccount(cluster.DNSHetzner)
	open.Account.Secret = cluster.Secret{}
	r.refuse(open, cluster.KindInvalid, "dns_secret")
	for code, a := range map[string]cluster.DNSAccount{
		"dns_provider": {Provider: "example"},
		"key_id":       {Provider: cluster.DNSCloudflare, KeyID: "k"},
		"dns_server":   {Provider: cluster.DNSUpdates, KeyID: "hmac-sha512:paas"},
	} {
		a.Secret, a.OrderKey = sealed("s"), sealed("k")
		r.refuse(SetDNSAccount{By: by(2), Account: a}, cluster.KindInvalid, code)
	}
	r.must(SetDNSAccount{By: by(3), Account: cluster.DNSAccount{Provider: cluster.DNSUpdates, KeyID: "hmac-sha512:paas",
		Server: "192.0.2.53:53", Secret: sealed("s"), OrderKey: sealed("k")}}, RemoveDNSAccount{By: by(4)})
	if r.state.DNSAccount() != nil {
		t.Error("the account stayed")
	}
}

func (g *commands) drawDNSAccount() Command {
	if rapid.IntRange(0, 2).Draw(g.t, "dns command") == 0 {
		return RemoveDNSAccount{By: g.by()}
	}
	c := dnsAccount(pick(g.t, "dns provider", cluster.DNSCloudflare, cluster.DNSRoute53, "x"))
	c.By = g.by()
	return c
}
