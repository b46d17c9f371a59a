package issuance

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/miekg/dns"
)

// resolver is a DNS server on loopback that knows the given records.
func resolver(t *testing.T, records ...string) string {
	t.Helper()
	packets, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &dns.Server{PacketConn: packets, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		m.Rcode = dns.RcodeNameError
		if q.Question[0].Name == "broken.example.com." {
			m.Rcode = dns.RcodeServerFailure
		}
		for _, text := range records {
			rr, err := dns.NewRR(text)
			if err != nil {
				t.Error(err)
				continue
			}
			name, kind := rr.Header().Name, rr.Header().Rrtype
			if name != q.Question[0].Name && (name != "host.example.net." || q.Question[0].Name != "www.example.com.") {
				continue
			}
			m.Rcode = dns.RcodeSuccess
			if kind == q.Question[0].Qtype || kind == dns.TypeCNAME {
				m.Answer = append(m.Answer, rr)
			}
		}
		_ = w.WriteMsg(m)
	})}
	done := make(chan error, 1)
	go func() { done <- s.ActivateAndServe() }()
	t.Cleanup(func() { _ = packets.Close(); <-done })
	return packets.LocalAddr().String()
}

func TestNamesAreLookedUpAtTheResolver(t *testing.T) {
	a := Prober{Cluster: ours, Resolver: resolver(t, "shop.example.com. 60 IN A 203.0.113.3", "shop.example.com. 60 IN AAAA 2001:db8::3",
		"www.example.com. 60 IN CNAME host.example.net.", "host.example.net. 60 IN A 203.0.113.4")}
	for host, want := range map[string][]string{"shop.example.com": {"203.0.113.3", "2001:db8::3"},
		"www.example.com": {"203.0.113.4"}, "none.example.com": nil} {
		got, err := lookUp(t.Context(), a.Resolver, host)
		var texts []string
		for _, ip := range got {
			texts = append(texts, ip.String())
		}
		if err != nil || !slices.Equal(texts, want) {
			t.Errorf("%s: %v, %v, want %v", host, got, err, want)
		}
	}
	var asked []string
	a.Dial = func(_ context.Context, _, address string) (net.Conn, error) {
		if at := netip.MustParseAddrPort(address); at.Port() == 80 {
			asked = append(asked, at.Addr().String())
		}
		return nil, errors.New("connection refused")
	}
	for host, want := range map[string]Verdict{"none.example.com": Unresolved, "broken.example.com": Unclear, "www.example.com": Unclear} {
		if got := a.Probe(t.Context(), host); got.Verdict != want {
			t.Errorf("%s: %+v, want verdict %d", host, got, want)
		}
	}
	if !slices.Equal(asked, []string{"203.0.113.4"}) {
		t.Errorf("asked at %v, want the address that the resolver gave", asked)
	}
}
