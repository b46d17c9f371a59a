package issuance

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/miekg/dns"
)

// maxCNAMEs limits the length of a chain of CNAME records.
const maxCNAMEs = 10

// FollowCNAME returns the name at the end of the CNAME records of name, which need not exist. It asks resolver
// (IP:port), or the host's name servers if that is "". A name whose lookup fails is taken to have no CNAME.
func FollowCNAME(ctx context.Context, resolver, name string) (string, error) {
	servers := []string{resolver}
	if resolver == "" { // package net reports an error for a CNAME whose target does not exist yet
		servers = systemResolvers()
	}
	last := name
	for range maxCNAMEs {
		next := lookUpCNAME(ctx, servers, last)
		// A wildcard CNAME, as is common for the apps' domain, applies only until the name has a record of its own.
		_, parent, _ := strings.Cut(last, ".")
		if next == "" || next == lookUpCNAME(ctx, servers, "_paas-wildcard."+parent) {
			return last, nil
		}
		last = next
	}
	return "", fmt.Errorf("%s leads through more than %d CNAME records", name, maxCNAMEs-1)
}

func systemResolvers() (servers []string) {
	if config, err := dns.ClientConfigFromFile("/etc/resolv.conf"); err == nil {
		for _, ip := range config.Servers {
			servers = append(servers, net.JoinHostPort(ip, config.Port))
		}
	}
	return servers
}

// lookUpCNAME returns the target of name's CNAME record at the first server that responds, or "".
func lookUpCNAME(ctx context.Context, servers []string, name string) string {
	for _, server := range servers {
		response, err := exchange(ctx, server, new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeCNAME))
		if err == nil && (response.Rcode == dns.RcodeSuccess || response.Rcode == dns.RcodeNameError) {
			return cnameIn(response, name)
		}
	}
	return ""
}

func cnameIn(response *dns.Msg, name string) string {
	for _, rr := range response.Answer {
		if cname, ok := rr.(*dns.CNAME); ok && strings.EqualFold(cname.Hdr.Name, dns.Fqdn(name)) {
			return plainName(cname.Target)
		}
	}
	return ""
}

// plainName returns a name in lower case and without the trailing dot.
func plainName(name string) string { return strings.TrimSuffix(dns.CanonicalName(name), ".") }

// DelegationError reports that CAs look for a record at other name servers than those of the zone that holds it.
type DelegationError struct{ zone, child string }

func (e *DelegationError) Error() string {
	return fmt.Sprintf("%s is delegated to other name servers, and the account has only the zone %s", e.child, e.zone)
}

// CheckDelegation returns a *DelegationError if the response to a query for name shows that name is in a zone below
// zone.
func CheckDelegation(response *dns.Msg, zone, name string) error {
	for _, rr := range response.Ns {
		h := rr.Header()
		if child := plainName(h.Name); (h.Rrtype == dns.TypeNS || h.Rrtype == dns.TypeSOA) &&
			strings.HasSuffix(child, "."+zone) && strings.HasSuffix("."+name, "."+child) {
			return &DelegationError{zone, child}
		}
	}
	return nil
}
