package dnsprovider

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"paas/cluster"
	"paas/server/control/outgoing"
)

// serveDNS starts a DNS server on loopback and returns its address. respond fills in each response.
func serveDNS(t *testing.T, network string, respond func(query, response *dns.Msg)) string {
	t.Helper()
	started := make(chan struct{})
	s := &dns.Server{Addr: "127.0.0.1:0", Net: network, NotifyStartedFunc: func() { close(started) },
		TsigSecret: map[string]string{"mixedcase.": "c2VjcmV0"}, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
			m := new(dns.Msg).SetReply(q)
			respond(q, m)
			_ = w.WriteMsg(m)
		})}
	go func() { _ = s.ListenAndServe() }()
	<-started
	t.Cleanup(func() { _ = s.Shutdown() })
	if s.PacketConn != nil {
		return s.PacketConn.LocalAddr().(*net.UDPAddr).String()
	}
	return s.Listener.Addr().String()
}

// resolver serves records in zone file syntax. NS records are a delegation.
func resolver(t *testing.T, records ...string) string {
	return serveDNS(t, "udp", func(q, m *dns.Msg) {
		for _, text := range records {
			rr, _ := dns.NewRR(text)
			switch h := rr.Header(); {
			case !strings.EqualFold(h.Name, q.Question[0].Name):
			case h.Rrtype == dns.TypeNS:
				m.Ns = append(m.Ns, rr)
			default:
				m.Answer = append(m.Answer, rr)
			}
		}
	})
}

func present(t *testing.T, from, resolver string) (*Challenge, error) {
	f := &fakeAPI{ServeMux: http.NewServeMux(), zone: "example.com"}
	f.digitalOcean()
	return Present(t.Context(), f.open(t, cluster.DNSDigitalOcean, "token"), resolver, Record{Name: from, Value: value})
}

func TestRecordIsWrittenAtTheEndOfCNAMEs(t *testing.T) {
	c, err := present(t, "_acme-challenge.example.org", resolver(t, "_acme-challenge.example.org. CNAME Between.example.net.",
		"between.example.net. CNAME "+name+".", name+". TXT "+value))
	if err != nil || c.Name != name {
		t.Fatalf("%+v, %v", c, err)
	}
	if err := errors.Join(c.Wait(t.Context()), c.Remove(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestWildcardCNAMEIsNotFollowed(t *testing.T) {
	c, err := present(t, name, serveDNS(t, "udp", func(q, m *dns.Msg) {
		rr, _ := dns.NewRR(q.Question[0].Name + " CNAME balancer.example.net.")
		if strings.HasSuffix(q.Question[0].Name, ".apps.example.com.") {
			m.Answer = append(m.Answer, rr)
		}
	}))
	if err != nil || c.Name != name {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestDelegationsOutsideTheAccountAreErrors(t *testing.T) {
	_, err := present(t, name, resolver(t, name+". CNAME proof.example.org."))
	wantError(t, err, name+" is a CNAME for proof.example.org: the account has no zone for proof.example.org")
	_, err = present(t, name, resolver(t, name+". CNAME "+name+"."))
	wantError(t, err, "more than 9 CNAME records")
	c, err := present(t, name, resolver(t, name+". NS ns.example.org."))
	if err != nil {
		t.Fatal(err)
	}
	wantError(t, c.Wait(t.Context()), name+" is delegated to other name servers")
}

func TestSlowRecordIsNotSeen(t *testing.T) {
	c, err := present(t, name, resolver(t))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := c.Wait(ctx); !errors.Is(err, ErrNotSeen) {
		t.Errorf("got %v", err)
	}
}

func TestTSIGErrorsAreNamed(t *testing.T) {
	for code, want := range map[uint16]string{dns.RcodeSuccess: "no zone", dns.RcodeBadKey: "BADKEY",
		dns.RcodeBadSig: "BADSIG", dns.RcodeBadTime: "BADTIME"} {
		server := serveDNS(t, "tcp", func(q, m *dns.Msg) {
			m.SetTsig(q.IsTsig().Hdr.Name, q.IsTsig().Algorithm, 300, time.Now().Unix())
			m.IsTsig().Error = code
			if code != dns.RcodeSuccess {
				m.Rcode = dns.RcodeNotAuth
			}
		})
		a := newRFC2136(&cluster.DNSAccount{KeyID: "MixedCase", Server: server}, "c2VjcmV0", outgoing.Guard{Inside: true})
		_, err := a.Zone(t.Context(), name)
		wantError(t, err, want)
	}
}
