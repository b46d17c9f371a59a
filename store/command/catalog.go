package command

import (
	"slices"

	"paas/cluster"
)

// AddCatalog stores a catalog. It is refused if the name is taken, or if there are cluster.MaxCatalogs already.
type AddCatalog struct {
	By
	Catalog cluster.Catalog // UpdatedAt and UpdatedBy are By's
}

// CheckNewCatalog returns the refusal of AddCatalog that does not depend on the repository's content.
func CheckNewCatalog(s *cluster.State, c *cluster.Catalog) error {
	if err := c.ValidateRepository(); err != nil {
		return err
	}
	if old, err := s.Catalog(c.Name); err == nil {
		return cluster.Conflict("catalog", "catalog %s already exists", c.Name).Because("it reads %s", old.URL).
			WithFix("choose another name, or fetch its newest commit", "paas templates update %s", c.Name)
	}
	if len(slices.Collect(s.Catalogs())) >= cluster.MaxCatalogs {
		return cluster.Conflict("catalog", "catalog %s was not added", c.Name).
			Because("there are already %d catalogs", cluster.MaxCatalogs).WithFix("remove one", "paas templates remove NAME")
	}
	return nil
}

func (c AddCatalog) apply(d *cluster.Draft) (Outcome, error) {
	catalog := c.Catalog
	if err := CheckNewCatalog(d.State(), &catalog); err != nil {
		return Outcome{}, err
	}
	if err := catalog.Validate(); err != nil {
		return Outcome{}, err
	}
	catalog.UpdatedAt, catalog.UpdatedBy = c.At, c.Actor
	d.PutCatalog(catalog)
	c.record(d, cluster.Event{Action: "catalog.added", Target: string(catalog.Name)}, catalog.Name, catalog.URL, catalog.Commit)
	return Outcome{}, nil
}

func (c AddCatalog) authorize(p permission) error {
	if c.Catalog.Inside {
		return p.needOwner()
	}
	return p.need(cluster.RoleOperator, "")
}

// UpdateCatalog pins a catalog to Commit. It is refused unless the catalog still has the URL and the commit From, which
// it had before the fetch.
type UpdateCatalog struct {
	By
	Name              cluster.CatalogName
	URL, From, Commit string
}

func (c UpdateCatalog) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().Catalog(c.Name)
	switch {
	case err != nil:
		return Outcome{}, err
	case old.URL == c.URL && old.Commit == c.Commit:
		return Outcome{}, errUnchanged
	case old.URL != c.URL || old.Commit != c.From:
		return Outcome{}, cluster.Conflict("catalog", "catalog %s was not updated", c.Name).
			Because("someone else changed it during the fetch").WithFix("try again", "paas templates update %s", c.Name)
	}
	catalog := *old
	catalog.Commit, catalog.UpdatedAt, catalog.UpdatedBy = c.Commit, c.At, c.Actor
	if err := catalog.Validate(); err != nil {
		return Outcome{}, err
	}
	d.PutCatalog(catalog)
	c.record(d, cluster.Event{Action: "catalog.updated", Target: string(c.Name), Before: old.Commit, After: c.Commit}, c.Name, c.Commit)
	return Outcome{}, nil
}

// RemoveCatalog removes a catalog. The projects that were installed from it do not change.
type RemoveCatalog struct {
	By
	Name cluster.CatalogName
}

func (c RemoveCatalog) apply(d *cluster.Draft) (Outcome, error) {
	if _, err := d.State().Catalog(c.Name); err != nil {
		return Outcome{}, err
	}
	d.RemoveCatalog(c.Name)
	c.record(d, cluster.Event{Action: "catalog.removed", Target: string(c.Name)}, c.Name)
	return Outcome{}, nil
}
