package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

// The DNS providers through which the cluster can prove that it controls its domain.
const (
	DNSCloudflare   = "cloudflare"
	DNSRoute53      = "route53"
	DNSDigitalOcean = "digitalocean"
	DNSHetzner      = "hetzner"
	// DNSUpdates is any DNS server that accepts RFC 2136 updates, such as BIND, Knot or PowerDNS.
	DNSUpdates = "rfc2136"
)

// DNSProviders lists the providers.
func DNSProviders() []string {
	return []string{DNSCloudflare, DNSRoute53, DNSDigitalOcean, DNSHetzner, DNSUpdates}
}

// DNSAccount is an account at a DNS provider. The servers write records through it to obtain a wildcard certificate for
// the apps' domain.
type DNSAccount struct {
	Provider string `json:"provider"`
	// KeyID names the secret: an access key's ID at Route 53, the TSIG key's name for RFC 2136,
	// with its algorithm in front if that is not hmac-sha256 ("hmac-sha512:paas").
	KeyID string `json:"key_id,omitempty"`
	// Server is the IP:port of the DNS server that accepts updates.
	Server string `json:"server,omitempty"`
	Secret Secret `json:"secret,omitzero"`
	// OrderKey is the private key of the account at the CA, PEM once decrypted.
	OrderKey  Secret    `json:"order_key,omitzero"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
}

// keyNameRE matches access key IDs and TSIG key names.
var keyNameRE = Pattern(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$`)

// TSIG returns the algorithm and the name of the key that signs updates.
func (a *DNSAccount) TSIG() (algorithm, key string) {
	if algorithm, key, ok := strings.Cut(a.KeyID, ":"); ok {
		return algorithm, key
	}
	return "hmac-sha256", a.KeyID
}

// Validate checks that a has the fields that its provider needs, and no others.
func (a *DNSAccount) Validate() error {
	if !slices.Contains(DNSProviders(), a.Provider) {
		return Invalid("dns_provider", "unknown DNS provider %s", Quote(a.Provider)).
			WithHint("choose one of: " + strings.Join(DNSProviders(), ", "))
	}
	algorithm, key := a.TSIG()
	named := a.Provider == DNSRoute53 || a.Provider == DNSUpdates
	switch {
	case named && !keyNameRE().MatchString(key), !named && a.KeyID != "":
		return Invalid("key_id", "the key ID is not valid").
			Because("route53 requires an access key ID and rfc2136 a key name; other providers use neither")
	case a.Provider != DNSUpdates && strings.Contains(a.KeyID, ":"),
		!slices.Contains([]string{"hmac-sha256", "hmac-sha384", "hmac-sha512"}, algorithm):
		return Invalid("key_id", "unknown key algorithm").
			WithHint("write it as hmac-sha256:NAME, hmac-sha384:NAME or hmac-sha512:NAME")
	}
	if _, err := netip.ParseAddrPort(a.Server); (err == nil) != (a.Provider == DNSUpdates) ||
		a.Provider != DNSUpdates && a.Server != "" {
		return Invalid("dns_server", "the DNS server address is not valid").
			Because("rfc2136 requires IP:PORT; other providers use no server address")
	}
	return nil
}

// DNSAccount returns the cluster's DNS account, or nil.
func (s *State) DNSAccount() *DNSAccount { return s.dnsAccount }

// PutDNSAccount replaces the DNS account. Nil removes it.
func (d *Draft) PutDNSAccount(a *DNSAccount) { d.s.dnsAccount = a }
