package issuance

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// Published reports whether CAs can see a TXT record: all name servers of the zone have it, or resolver (IP:port) has
// it if that is set. It returns an error if a server did not respond, and a *DelegationError if name is not in zone.
func Published(ctx context.Context, resolver, zone, name, value string) (bool, error) {
	servers := []string{resolver}
	if resolver == "" {
		servers = nil
		all, err := net.DefaultResolver.LookupNS(ctx, zone+".")
		if err != nil {
			return false, fmt.Errorf("look up the name servers of %s: %w", zone, err)
		}
		for _, s := range all {
			servers = append(servers, net.JoinHostPort(s.Host, "53"))
		}
	}
	for _, server := range servers {
		response, err := exchange(ctx, server, new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeTXT))
		if err != nil {
			return false, fmt.Errorf("query %s for %s: %w", server, name, err)
		}
		if !slices.ContainsFunc(response.Answer, func(rr dns.RR) bool {
			txt, ok := rr.(*dns.TXT)
			return ok && strings.Join(txt.Txt, "") == value
		}) {
			return false, CheckDelegation(response, zone, name)
		}
	}
	return len(servers) > 0, nil
}
