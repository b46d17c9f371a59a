package cluster

import (
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

var certificateIDRE = Pattern(`^[0-9a-f]{12}$`)

const (
	// maxChain limits the PEM text of an uploaded chain. Real chains have about 6 KiB.
	maxChain = 64 << 10
	// maxCertificateNames is more than any public CA signs.
	maxCertificateNames = 1000
)

// CertificateID names an uploaded certificate: the first 12 hex digits of its chain's
// SHA-256 fingerprint.
type CertificateID string

// Certificate is a certificate that an operator uploaded or the servers ordered. Routers serve it for the hosts that it
// covers, and order no certificates for those hosts.
type Certificate struct {
	ID CertificateID `json:"id"`
	// Names are sorted; "*.shop.example.com" covers one label.
	Names     []Hostname `json:"names"`
	Issuer    string     `json:"issuer"` // for display
	NotBefore time.Time  `json:"not_before"`
	NotAfter  time.Time  `json:"not_after"`
	Chain     string     `json:"chain"`        // PEM, leaf first
	Key       Secret     `json:"key,omitzero"` // PEM once decrypted
	// Ordered is set if the servers obtained the certificate from a CA. They also renew it.
	Ordered   bool      `json:"ordered,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
}

// Validate checks the certificate's ID, sizes and names.
func (c *Certificate) Validate() error {
	bad := func(why string) error {
		return Invalid("certificate", "the certificate cannot be stored").Because("%s", why)
	}
	switch {
	case !certificateIDRE().MatchString(string(c.ID)):
		return bad("the ID must be 12 lower-case hex digits")
	case len(c.Chain) == 0 || len(c.Chain) > maxChain:
		return bad("the chain must be 1 byte to 64 KiB")
	case len(c.Key.Box) == 0 || len(c.Key.Box) > maxChain:
		return bad("the key is missing or larger than 64 KiB")
	case len(c.Names) == 0 || len(c.Names) > maxCertificateNames:
		return bad("it must cover 1 to 1000 domains")
	}
	for _, name := range c.Names {
		if err := name.ValidateRoute(); err != nil {
			return err
		}
	}
	return nil
}

// Wildcard reports whether h begins with "*.", and so matches every name one label below its parent.
func (h Hostname) Wildcard() bool { return strings.HasPrefix(string(h), "*.") }

// wildcard returns the only wildcard that covers h.
func (h Hostname) wildcard() Hostname {
	_, parent, _ := strings.Cut(string(h), ".")
	return Hostname("*." + parent)
}

// ValidateRoute checks that h is a host name or a wildcard such as "*.shop.example.com".
func (h Hostname) ValidateRoute() error {
	if parent, ok := strings.CutPrefix(string(h), "*."); ok {
		if err := Hostname(parent).Validate(); err != nil {
			return Invalid("hostname", "wildcard %s is not valid", Quote(string(h))).
				Because("*. must be followed by a domain with at least one dot").
				WithHint("a wildcard looks like '*.shop.example.com'")
		}
		return nil
	}
	return h.Validate()
}

// Coverage maps host names and wildcards to stored certificates.
type Coverage map[Hostname]*Certificate

// Coverage indexes the stored certificates by name. If several have the same name, the newest wins.
func (s *State) Coverage() Coverage {
	m := Coverage{}
	for c := range s.Certificates() {
		for _, name := range c.Names {
			if old := m[name]; old == nil || !c.CreatedAt.Before(old.CreatedAt) {
				m[name] = c
			}
		}
	}
	return m
}

// Of returns the certificate that routers serve for h, or nil. An exact name takes precedence over a wildcard.
func (m Coverage) Of(h Hostname) *Certificate {
	if c := m[h]; c != nil || h.Wildcard() {
		return c
	}
	return m[h.wildcard()]
}

// Certificate returns an uploaded certificate, or an Error of KindNotFound.
func (s *State) Certificate(id CertificateID) (*Certificate, error) {
	if c, ok := radix.Get(s.certificates, id); ok {
		return c, nil
	}
	return nil, NotFound("certificate", "no certificate %s", Quote(string(id))).WithHint("list them with: paas certs")
}

// Certificates yields the uploaded certificates by ID.
func (s *State) Certificates() iter.Seq[*Certificate] { return radix.Values(s.certificates) }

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
