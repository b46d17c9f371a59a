package zones

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/miekg/dns"

	"paas/cluster"
	"paas/server/outgoing"
)

// rfc2136 is an Account that sends dynamic updates to a DNS server, signed with a shared key.
type rfc2136 struct {
	server, key, algorithm string
	client                 *dns.Client
}

func newRFC2136(a *cluster.DNSAccount, secret cluster.Redacted, g outgoing.Guard) rfc2136 {
	algorithm, key := a.TSIG()
	key = dns.Fqdn(key)
	return rfc2136{a.Server, key, dns.Fqdn(algorithm), &dns.Client{Net: "tcp", Timeout: requestTimeout,
		Dialer: g.Dialer(requestTimeout), TsigSecret: map[string]string{key: secret.Reveal()}}}
}

func (u rfc2136) exchange(ctx context.Context, m *dns.Msg) (*dns.Msg, error) {
	m.SetTsig(u.key, u.algorithm, 300, time.Now().Unix())
	answer, _, err := u.client.ExchangeContext(ctx, m, u.server)
	if err != nil {
		return nil, fmt.Errorf("query DNS server %s: %w", u.server, outgoing.Explain(err))
	}
	if answer.Rcode != dns.RcodeSuccess && answer.Rcode != dns.RcodeNameError {
		return nil, fmt.Errorf("DNS server %s responded with %s", u.server, dns.RcodeToString[answer.Rcode])
	}
	return answer, nil
}

func (u rfc2136) Zone(ctx context.Context, name string) (string, error) {
	for _, zone := range parents(name) {
		answer, err := u.exchange(ctx, new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeSOA))
		if err != nil {
			return "", err
		}
		for _, rr := range answer.Answer {
			if rr.Header().Rrtype == dns.TypeSOA && strings.EqualFold(rr.Header().Name, dns.Fqdn(zone)) {
				return zone, nil
			}
		}
	}
	return "", noZone(name)
}

func (u rfc2136) change(ctx context.Context, zone string, r Record, do func(m *dns.Msg, rr []dns.RR)) error {
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	do(m, []dns.RR{&dns.TXT{Hdr: dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: dns.TypeTXT, Class: dns.ClassINET,
		Ttl: ttl}, Txt: []string{r.Value}}})
	_, err := u.exchange(ctx, m)
	return err
}

func (u rfc2136) Add(ctx context.Context, zone string, r Record) error {
	return u.change(ctx, zone, r, (*dns.Msg).Insert)
}

func (u rfc2136) Remove(ctx context.Context, zone string, r Record) error {
	return u.change(ctx, zone, r, (*dns.Msg).Remove)
}
