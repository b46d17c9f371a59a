package issuance

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/miekg/dns"
)

// lookUp queries one DNS server (IP:port) for the addresses of host, bypassing the local resolver and /etc/hosts. A
// name without addresses is not an error.
func lookUp(ctx context.Context, server, host string) (out []netip.Addr, _ error) {
	for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
		response, err := exchange(ctx, server, new(dns.Msg).SetQuestion(dns.Fqdn(host), kind))
		if err != nil {
			return nil, fmt.Errorf("look up %s at %s: %w", host, server, err)
		}
		if response.Rcode != dns.RcodeSuccess && response.Rcode != dns.RcodeNameError {
			return nil, fmt.Errorf("look up %s at %s: response code %s", host, server, dns.RcodeToString[response.Rcode])
		}
		for _, rr := range response.Answer { // with CNAMEs, the addresses of the last name
			switch rr := rr.(type) {
			case *dns.A:
				if ip, ok := netip.AddrFromSlice(rr.A.To4()); ok {
					out = append(out, ip)
				}
			case *dns.AAAA:
				if ip, ok := netip.AddrFromSlice(rr.AAAA); ok {
					out = append(out, ip)
				}
			}
		}
	}
	return out, nil
}

// exchange sends a DNS query. It retries once over UDP, and then over TCP, if the query fails or the response is
// truncated.
func exchange(ctx context.Context, server string, query *dns.Msg) (response *dns.Msg, err error) {
	for _, network := range []string{"udp", "udp", "tcp"} {
		c := dns.Client{Net: network}
		if response, _, err = c.ExchangeContext(ctx, query, server); err == nil && !response.Truncated {
			break
		}
	}
	return response, err
}
