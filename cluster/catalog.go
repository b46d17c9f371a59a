package cluster

import (
	"iter"
	"strings"
	"time"

	"paas/cluster/radix"
)

// MaxCatalogs limits the catalogs of a cluster, whose templates the leader keeps in memory.
const MaxCatalogs = 10

// CatalogName is the prefix of a catalog's templates.
type CatalogName string

// Validate checks that n is a DNS label.
func (n CatalogName) Validate() error {
	if !hostLabelRE().MatchString(string(n)) {
		return Invalid("catalog", "catalog name %s is not valid", Quote(string(n))).
			Because("a name must be 1 to 63 lower-case letters, digits and dashes, and start and end with a letter or digit").
			WithFix("choose another name", "paas templates add NAME URL")
	}
	return nil
}

// Catalog is a Git repository of templates, pinned to a commit. The templates are not part of the state.
type Catalog struct {
	Name CatalogName `json:"name"`
	URL  string      `json:"url"`
	// Branch is the branch that an update reads; "" means the repository's default branch.
	Branch string `json:"branch,omitempty"`
	Commit string `json:"commit"`
	// Username, Token and CA give access to a private repository. The API omits Token.
	Username string `json:"username,omitempty"`
	Token    Secret `json:"token,omitzero"`
	CA       string `json:"ca,omitempty"`
	// Inside allows a repository on a server's own host. It is set if an owner has added the catalog.
	Inside bool `json:"inside,omitempty"`
	// UpdatedAt and UpdatedBy describe the last change of Commit.
	UpdatedAt time.Time `json:"updated_at"`
	UpdatedBy string    `json:"updated_by"`
}

// TokenPurpose binds the encrypted token to the repository for which it was given.
func (c *Catalog) TokenPurpose() string { return "catalog/" + c.URL }

// ValidateRepository checks all that is known before the first fetch.
func (c *Catalog) ValidateRepository() error {
	if err := c.Name.Validate(); err != nil {
		return err
	}
	refused := Invalid("catalog", "catalog %s is not valid", c.Name)
	switch u, err := ParseSourceURL(c.URL); {
	case err != nil:
		return err
	case !strings.HasPrefix(u.Scheme, "http"):
		return refused.Because("catalogs are not fetched over SSH").WithFlags("use the repository's https:// URL; if it is private", "token=-")
	case c.Username != "" && len(c.Token.Box) == 0:
		return refused.Because("a user name needs a token").WithFlags("pass the token separately", "token=-")
	case c.Username != "" && ValidateLine("user name", c.Username) != nil, strings.Contains(c.Username, ":"):
		return refused.Because("the user name must be one line without a colon").WithFlags("correct the user name", "username=NAME")
	case len(c.CA) > maxCatalogCABytes:
		return refused.Because("the CA certificates exceed %d KiB", maxCatalogCABytes>>10).WithHint("pass only the CA of the Git server")
	case c.Branch != "":
		return ValidateBranch(c.Branch)
	}
	return nil
}

const maxCatalogCABytes = 64 << 10

// Validate checks the repository and the commit.
func (c *Catalog) Validate() error {
	if err := c.ValidateRepository(); err != nil {
		return err
	}
	if !fullHashRE().MatchString(c.Commit) {
		return Invalid("commit", "commit %.70q is not a full hash", c.Commit)
	}
	return nil
}

// Catalogs yields the catalogs by name.
func (s *State) Catalogs() iter.Seq[*Catalog] { return radix.Values(s.catalogs) }

// Catalog returns a catalog, or an error of KindNotFound.
func (s *State) Catalog(name CatalogName) (*Catalog, error) {
	if c, ok := radix.Get(s.catalogs, name); ok {
		return c, nil
	}
	return nil, NotFound("catalog", "no catalog %.63q", name).WithFix("list them", "paas templates catalogs")
}

// PutCatalog stores c, new or changed.
func (d *Draft) PutCatalog(c Catalog) { radix.Set(&d.s.catalogs, c.Name, &c) }

// RemoveCatalog drops a catalog.
func (d *Draft) RemoveCatalog(name CatalogName) { radix.Delete(&d.s.catalogs, name) }
