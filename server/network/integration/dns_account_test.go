package integration

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server/servertest"
)

const tsigSecret = "c2VjcmV0IG9mIHRoZSB0ZXN0cw=="

// dnsServer is a DNS server for example.com on loopback. It accepts updates signed with the key "paas", and resolves
// every name to 127.0.0.1.
type dnsServer struct {
	address string

	mu      sync.Mutex
	records []dns.RR
	updates int
}

func startZone(t *testing.T) *dnsServer {
	t.Helper()
	l := fixture.Listen(t)
	z := &dnsServer{address: l.Addr().String()}
	s := &dns.Server{Listener: l, TsigSecret: map[string]string{"paas.": tsigSecret}, Handler: z,
		MsgAcceptFunc: func(dns.Header) dns.MsgAcceptAction { return dns.MsgAccept }}
	done := make(chan error, 1)
	go func() { done <- s.ActivateAndServe() }()
	t.Cleanup(func() { _ = s.Shutdown(); <-done })
	return z
}

func (z *dnsServer) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	z.mu.Lock()
	defer z.mu.Unlock()
	m := new(dns.Msg).SetReply(q)
	if key := q.IsTsig(); key != nil {
		if w.TsigStatus() != nil {
			m.Rcode = dns.RcodeNotAuth
		}
		m.SetTsig(key.Hdr.Name, key.Algorithm, 300, int64(key.TimeSigned))
	}
	asked := q.Question[0]
	switch {
	case m.Rcode != dns.RcodeSuccess:
	case q.Opcode == dns.OpcodeUpdate:
		z.update(q.Ns)
	case asked.Qtype == dns.TypeSOA && asked.Name == "example.com.":
		m.Answer = append(m.Answer, &dns.SOA{Hdr: dns.RR_Header{Name: asked.Name, Rrtype: dns.TypeSOA, Class: dns.ClassINET},
			Ns: "ns.example.com.", Mbox: "ops.example.com."})
	case asked.Qtype == dns.TypeA:
		m.Answer = append(m.Answer, &dns.A{Hdr: dns.RR_Header{Name: asked.Name, Rrtype: dns.TypeA, Class: dns.ClassINET},
			A: net.IPv4(127, 0, 0, 1)})
	case asked.Qtype == dns.TypeTXT:
		for _, rr := range z.records {
			if rr.Header().Name == asked.Name {
				m.Answer = append(m.Answer, rr)
			}
		}
	}
	_ = w.WriteMsg(m)
}

func (z *dnsServer) update(changes []dns.RR) {
	z.updates++
	for _, rr := range changes {
		text := rr.(*dns.TXT).Txt[0]
		if rr.Header().Class == dns.ClassINET {
			z.records = append(z.records, rr)
			continue
		}
		for i, old := range z.records {
			if old.(*dns.TXT).Txt[0] == text {
				z.records = append(z.records[:i:i], z.records[i+1:]...)
				break
			}
		}
	}
}

func (z *dnsServer) counts() (records, updates int) {
	z.mu.Lock()
	defer z.mu.Unlock()
	return len(z.records), z.updates
}

// newPublicHost is like NewHost, with the domain apps.example.com and an ACME server.
func newPublicHost(t *testing.T, acme mesh.ACMESettings) *servertest.Host {
	t.Helper()
	h := servertest.MakeHost(t, nil)
	h.Domain, h.ACME = "apps.example.com", acme
	h.Start()
	h.Login()
	return h
}

// An account is saved only if paas can create and delete a record with it. No response contains its secret.
func TestDNSAccountsAreVerified(t *testing.T) {
	t.Parallel()
	z := startZone(t)
	h := newPublicHost(t, mesh.ACMESettings{Directory: "https://" + heldport.Address(t) + "/dir", // nothing listens there
		Email: "ops@example.com", Resolver: z.address})
	in := api.SetDNSAccount{Provider: cluster.DNSUpdates, KeyID: "paas", Server: z.address, Secret: "d3Jvbmc="}
	_, err := h.Client.SetDNSAccount(t.Context(), in)
	if e := servertest.WantKind(t, err, cluster.KindConflict, "dns_account"); !strings.Contains(e.Reason, z.address) {
		t.Errorf("with a wrong secret: %v", e)
	}
	if a, err := h.Client.DNSAccount(t.Context()); err != nil || a.Provider != "" || a.Host != "*.apps.example.com" {
		t.Errorf("kept %+v, %v", a, err)
	}
	in.Secret = tsigSecret
	a, err := h.Client.SetDNSAccount(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	if a.Provider != cluster.DNSUpdates || len(a.Secret.Box) > 0 || len(a.OrderKey.Box) > 0 || a.Warning != "" {
		t.Errorf("answer: %+v", a)
	}
	if records, updates := z.counts(); records != 0 || updates != 2 {
		t.Errorf("%d records after %d updates, want none after 2", records, updates)
	}
	h.Await("the failed order to be shown", func() bool {
		a, err := h.Client.DNSAccount(t.Context())
		return err == nil && a.LastError != "" && !a.NextTry.IsZero()
	})
	if err := h.Client.RemoveDNSAccount(t.Context()); err != nil {
		t.Fatal(err)
	}
	servertest.WantKind(t, h.Client.RemoveDNSAccount(t.Context()), cluster.KindNotFound, "dns_account")
}

func TestDNSAccountNeedsAPublicDomain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		_, err := h.Client.SetDNSAccount(t.Context(), api.SetDNSAccount{Provider: cluster.DNSCloudflare, Secret: "s"})
		if e := servertest.WantKind(t, err, cluster.KindConflict, "dns_account"); !strings.Contains(e.Reason,
			"public CAs do not issue certificates for localhost") {
			t.Errorf("%v", e)
		}
	})
}
