//go:build interop

package interop

import (
	"errors"
	"fmt"
	"testing"

	"github.com/miekg/dns"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server/network/dnsprovider"
)

const tsigSecret = "c2VjcmV0IG9mIHRoZSBpbnRlcm9wIHRlc3Rz"

const bindConfig = `options {
	directory "%s"; listen-on port %s { 127.0.0.1; }; listen-on-v6 { none; };
	recursion no; dnssec-validation no; notify no; pid-file none; session-keyfile none;
};
controls { };
key MixedCase { algorithm hmac-sha256; secret "%s"; };
`

// bindZones has one name for each way to set _acme-challenge up.
var bindZones = map[string]string{
	"example.com": `*.wildcard CNAME balancer.example.net.
_acme-challenge.cname CNAME proof.acme.example.net.
_acme-challenge.ns NS ns.example.org.
_acme-challenge.far-cname CNAME proof.example.org.
_acme-challenge.far-ns NS ns.example.org.
`,
	"acme.example.net":               "",
	"_acme-challenge.ns.example.com": "",
}

func startBIND(t *testing.T) (address string) {
	address, dir := heldport.Address(t), t.TempDir()
	config := fmt.Sprintf(bindConfig, dir, portOf(address), tsigSecret)
	for zone, records := range bindZones {
		fixture.AddFile(t, dir, zone, "$TTL 60\n@ SOA ns.example.org. ops.example.org. 1 60 60 600 60\n@ NS ns.example.org.\n"+records)
		config += fmt.Sprintf("zone %q { type primary; file %[1]q; update-policy { grant MixedCase zonesub TXT; }; };\n", zone)
	}
	start(t, program(t, "usr/sbin/named", "-g", "-n", "1", "-c", fixture.AddFile(t, dir, "named.conf", config)), address)
	for zone := range bindZones {
		await.True(t, zone+" is loaded", func() bool { return len(lookUp(address, zone, dns.TypeSOA)) == 1 })
	}
	return address
}

// lookUp returns the records of one type.
func lookUp(server, name string, kind uint16) (records []dns.RR) {
	response, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".", kind), server)
	if err != nil {
		return nil
	}
	for _, rr := range response.Answer {
		if rr.Header().Rrtype == kind {
			records = append(records, rr)
		}
	}
	return records
}

func present(t *testing.T, server, key string, secret cluster.Redacted, domain string) (*dnsprovider.Challenge, error) {
	account, err := dnsprovider.Open(&cluster.DNSAccount{Provider: cluster.DNSUpdates, Server: server, KeyID: key}, secret,
		dnsprovider.Config{Guard: loopback})
	if err != nil {
		t.Fatal(err)
	}
	return dnsprovider.Present(t.Context(), account, server, dnsprovider.Record{Name: "_acme-challenge." + domain, Value: "proof"})
}

func TestBINDServesChallenges(t *testing.T) {
	server := startBIND(t)
	for domain, want := range map[string]string{
		"plain.example.com":    "_acme-challenge.plain.example.com",
		"wildcard.example.com": "_acme-challenge.wildcard.example.com",
		"cname.example.com":    "proof.acme.example.net",
		"ns.example.com":       "_acme-challenge.ns.example.com",
	} {
		c, err := present(t, server, "MixedCase", tsigSecret, domain)
		if err != nil {
			t.Fatalf("%s: %v", domain, err)
		}
		if records := lookUp(server, want, dns.TypeTXT); len(records) != 1 {
			t.Fatalf("%s has %v", want, records)
		}
		if err := errors.Join(c.Wait(t.Context()), c.Remove(t.Context())); err != nil || lookUp(server, want, dns.TypeTXT) != nil {
			t.Errorf("%s: %v, or the record is still there", domain, err)
		}
	}
}

func TestBINDErrorsAreExplained(t *testing.T) {
	server := startBIND(t)
	for _, c := range []struct{ key, secret, domain, want string }{
		{"MixedCase", "d3Jvbmc=", "example.com", "BADSIG"},
		{"unknown", tsigSecret, "example.com", "BADKEY"},
		{"hmac-sha512:MixedCase", tsigSecret, "example.com", "BADKEY"},
		{"mixedcase", tsigSecret, "example.org", "no zone for example.org"},
		{"mixedcase", tsigSecret, "far-cname.example.com", "is a CNAME for proof.example.org"},
		{"mixedcase", tsigSecret, "far-ns.example.com", "is delegated to other name servers"},
	} {
		_, err := present(t, server, c.key, cluster.Redacted(c.secret), c.domain)
		wantError(t, err, c.want)
	}
}
