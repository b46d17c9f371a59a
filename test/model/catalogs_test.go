//go:build slow

package model

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// movingRepository is a catalog's repository in fake time. Its branch has a new commit at each look, and the image of
// its template has the number of the commit.
type movingRepository struct{ commits atomic.Int64 }

func (r *movingRepository) CatalogHead(context.Context, *cluster.Catalog) (string, error) {
	return fmt.Sprintf("%040d", r.commits.Add(1)), nil
}

func (r *movingRepository) ReadCatalog(_ context.Context, c *cluster.Catalog, choose func(map[string]int64) ([]string, error)) (map[string][]byte, error) {
	_, err := choose(map[string]int64{"notes.yaml": 50, "broken.yaml": 1})
	return map[string][]byte{"notes.yaml": []byte(modelTemplate(c.Commit)), "broken.yaml": []byte("[")}, err
}

func modelTemplate(commit string) string {
	n, _ := strconv.Atoi(commit)
	return fmt.Sprintf("services: {web: {image: 'notes:%d'}}", n)
}

// changeCatalog adds one of two catalogs. If that exists, it updates or removes it.
func (m *model) changeCatalog(_ cluster.AppName, n int) error {
	name := servertest.Pick([]cluster.CatalogName{"acme", "acme", "other"}, n)
	m.asked = append(m.asked, "catalog "+string(name))
	switch {
	case m.facts["catalog "+string(name)] == "":
		return servertest.ErrorOf(m.client().AddCatalog(m.ctx(), api.AddCatalog{Name: name, URL: "https://git.invalid/templates.git"}))
	case n%2 == 0:
		return servertest.ErrorOf(m.client().UpdateCatalog(m.ctx(), name))
	}
	return m.client().RemoveCatalog(m.ctx(), name)
}

// observeCatalogs records each catalog's commit, and requires that the leader serves the templates of that commit.
func (m *model) observeCatalogs() error {
	all, err := m.client().Catalogs(m.ctx())
	for _, c := range all {
		m.facts["catalog "+string(c.Name)] = c.Commit
		t, err := m.client().Template(m.ctx(), string(c.Name)+"/notes")
		if got := cmp.Or(t, &api.Template{}).Compose; got != modelTemplate(c.Commit) || c.Accepted != 1 || c.Refused != 1 {
			return fmt.Errorf("catalog %+v serves %q: %v", c, got, err)
		}
	}
	return err
}
