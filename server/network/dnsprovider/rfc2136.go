package dnsprovider

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"paas/cluster"
	"paas/internal/issuance"
	"paas/server/control/outgoing"
)

// rfc2136 is an Account that sends dynamic updates to a DNS server, signed with a shared key.
type rfc2136 struct {
	server, key, algorithm string
	client                 *dns.Client
}

func newRFC2136(a *cluster.DNSAccount, secret cluster.Redacted, g outgoing.Guard) rfc2136 {
	algorithm, key := a.TSIG()
	key = dns.CanonicalName(key) // package dns looks keys up in lower case
	return rfc2136{a.Server, key, dns.Fqdn(algorithm), &dns.Client{Net: "tcp", Timeout: requestTimeout,
		Dialer: g.Dialer(requestTimeout), TsigSecret: map[string]string{key: secret.Reveal()}}}
}

// tsigProblems explains the errors of RFC 8945, 5.2.
var tsigProblems = map[uint16]string{
	dns.RcodeBadKey:  "BADKEY: it has no key with this name and algorithm",
	dns.RcodeBadSig:  "BADSIG: the secret is wrong",
	dns.RcodeBadTime: "BADTIME: its clock differs from this server's by more than 5 minutes",
}

// exchange sends a signed message. The response's code is one of accepted or NOERROR.
func (u rfc2136) exchange(ctx context.Context, m *dns.Msg, accepted ...int) (*dns.Msg, error) {
	m.SetTsig(u.key, u.algorithm, 300, time.Now().Unix())
	answer, _, err := u.client.ExchangeContext(ctx, m, u.server)
	if answer != nil && answer.IsTsig() != nil && tsigProblems[answer.IsTsig().Error] != "" {
		return nil, fmt.Errorf("DNS server %s responded with %s", u.server, tsigProblems[answer.IsTsig().Error])
	}
	if err != nil {
		return nil, fmt.Errorf("query DNS server %s: %w", u.server, outgoing.Explain(err))
	}
	if answer.Rcode != dns.RcodeSuccess && !slices.Contains(accepted, answer.Rcode) {
		return nil, fmt.Errorf("DNS server %s responded with %s", u.server, dns.RcodeToString[answer.Rcode])
	}
	return answer, nil
}

// query asks for the server's own data, so that a server that also resolves names does not report others' zones.
func (u rfc2136) query(ctx context.Context, name string, kind uint16) (*dns.Msg, error) {
	m := new(dns.Msg).SetQuestion(dns.Fqdn(name), kind)
	m.RecursionDesired = false
	return u.exchange(ctx, m, dns.RcodeNameError, dns.RcodeRefused)
}

func (u rfc2136) Zone(ctx context.Context, name string) (string, error) {
	return findZone(name, func(zone string) (bool, error) {
		answer, err := u.query(ctx, zone, dns.TypeSOA)
		return err == nil && slices.ContainsFunc(answer.Answer, func(rr dns.RR) bool {
			return rr.Header().Rrtype == dns.TypeSOA && strings.EqualFold(rr.Header().Name, dns.Fqdn(zone))
		}), err
	})
}

// Host first asks whether the name is in use (RFC 2136, 2.4.4), because a query would also return a wildcard's records.
func (u rfc2136) Host(ctx context.Context, zone, name string) (h Host, err error) {
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	m.NameUsed([]dns.RR{&dns.ANY{Hdr: dns.RR_Header{Name: dns.Fqdn(name)}}})
	if answer, err := u.exchange(ctx, m, dns.RcodeNameError); err != nil || answer.Rcode == dns.RcodeNameError {
		return h, err
	}
	for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
		answer, err := u.query(ctx, name, kind)
		if err != nil {
			return h, err
		}
		if answer.Rcode == dns.RcodeRefused {
			return h, fmt.Errorf("DNS server %s responded with REFUSED", u.server)
		}
		h.Indirect = h.Indirect || !answer.Authoritative // it is delegated
		for _, rr := range answer.Answer {
			if header := rr.Header(); strings.EqualFold(header.Name, dns.Fqdn(name)) {
				h.add(dns.TypeToString[header.Rrtype], strings.TrimPrefix(rr.String(), header.String()), int(header.Ttl))
			}
		}
	}
	return h, nil
}

func (u rfc2136) change(ctx context.Context, zone string, r Record, do func(m *dns.Msg, rr []dns.RR)) error {
	header := dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: dns.StringToType[r.kind()], Class: dns.ClassINET, Ttl: ttl}
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	switch header.Rrtype {
	case dns.TypeA:
		do(m, []dns.RR{&dns.A{Hdr: header, A: net.ParseIP(r.Value)}})
	case dns.TypeAAAA:
		do(m, []dns.RR{&dns.AAAA{Hdr: header, AAAA: net.ParseIP(r.Value)}})
	default:
		do(m, []dns.RR{&dns.TXT{Hdr: header, Txt: []string{r.Value}}})
	}
	_, err := u.exchange(ctx, m)
	return err
}

// Add reads the record back. A server reports success for a record that it ignores because of a CNAME, or hides
// because of NS records (RFC 2136, 3.4.2.2 and 7.18).
func (u rfc2136) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	if err := u.change(ctx, zone, r, (*dns.Msg).Insert); err != nil {
		return nil, err
	}
	answer, err := u.query(ctx, r.Name, dns.StringToType[r.kind()])
	if err == nil {
		err = issuance.CheckDelegation(answer, zone, r.Name)
	}
	if err == nil && len(answer.Answer) > 0 && answer.Answer[0].Header().Rrtype == dns.TypeCNAME {
		err = fmt.Errorf("DNS server %s ignored the record, because it has a CNAME for %s", u.server, r.Name)
	}
	if err != nil {
		return nil, errors.Join(err, u.Remove(ctx, zone, r))
	}
	return nil, nil
}

func (u rfc2136) Remove(ctx context.Context, zone string, r Record) error {
	return u.change(ctx, zone, r, (*dns.Msg).Remove)
}
