package cluster

import (
	"iter"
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
	return nil, NotFound("certificate", "no certificate %s", Quote(string(id))).WithFix("list them", "paas certs")
}

// Certificates yields the uploaded certificates by ID.
func (s *State) Certificates() iter.Seq[*Certificate] { return radix.Values(s.certificates) }

// File is an entry of the replicated certificate storage.
type File struct {
	Key        string    `json:"key"`
	Value      Secret    `json:"value"`
	ModifiedAt time.Time `json:"modified_at"`
}

// Lock is a lease in the replicated certificate storage.
type Lock struct {
	Name      string    `json:"name"`
	Holder    string    `json:"holder"`
	ExpiresAt time.Time `json:"expires_at"`
}
