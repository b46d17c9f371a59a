package create

import (
	"context"
	"fmt"
	"net/url"

	"paas/api"
	"paas/cluster"
	"paas/project"
	"paas/project/catalog"
	"paas/ui/web"
)

const catalogsPath = "/new/catalogs"

type templatesPage struct {
	Templates       []api.Template
	Catalogs        []api.CatalogInfo
	Pager           web.Pager
	Catalog, Status web.Choice
}

func showTemplates(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &templatesPage{Catalog: v.Choice("catalog", "Catalog"), Status: v.Choice("status", "Status", "tested", "accepted", "refused")}
	q := api.TemplateQuery{Query: v.Paging(), Catalog: cluster.CatalogName(p.Catalog.Selected), Status: v.Filter("status")}
	page, err := v.API.Templates(ctx, q)
	if project.LacksCatalogs(err) {
		page, err = q.Select(catalog.BuiltIn())
	} else if err == nil {
		p.Catalogs, err = v.API.Catalogs(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, c := range p.Catalogs {
		p.Catalog.Values = append(p.Catalog.Values, string(c.Name))
	}
	p.Templates, p.Pager = page.Items, web.PagerOf(v, "templates", page)
	return view(ctx, v, "new-template", "Templates", "paas templates", p)
}

type catalogsPage struct {
	Catalogs []api.CatalogInfo
	// Known has the URLs of the public catalogs that have not been added.
	Known map[cluster.CatalogName]string
}

func showCatalogs(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Catalogs(ctx)
	if err != nil {
		return nil, err
	}
	p := &catalogsPage{Catalogs: all, Known: api.KnownCatalogs()}
	for _, c := range all {
		delete(p.Known, c.Name)
	}
	return v.ClusterView("catalogs", "Catalogs", "/").With("paas templates catalogs", p), nil
}

func addCatalog(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	_, err := v.API.AddCatalog(ctx, api.AddCatalog{Name: cluster.CatalogName(f.Text("name")), URL: f.Text("url"),
		Branch: f.Text("branch"), Username: f.Text("username"), Token: f.Password("token")})
	return catalogsPath, err
}

func catalogOf(v *web.Visit) cluster.CatalogName {
	return cluster.CatalogName(v.Request.PathValue("catalog"))
}

func updateCatalog(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.UpdateCatalog(ctx, catalogOf(v))
	return catalogsPath, err
}

func askRemoveCatalog(_ context.Context, v *web.Visit) (*web.View, error) {
	name := catalogOf(v)
	if err := name.Validate(); err != nil {
		return nil, err
	}
	return web.Confirm(v.ClusterView("", "Catalogs", "/"), &web.Confirmation{
		Question: fmt.Sprintf("Remove catalog %s?", name),
		Text:     []string{"Its templates leave the list. The projects that were installed from it keep running."},
		Action:   catalogsPath + "/" + url.PathEscape(string(name)) + "/remove", Button: "Remove", Keep: "Cancel",
		Back: catalogsPath, Risky: true}, "paas templates remove "+string(name)), nil
}

func removeCatalog(ctx context.Context, v *web.Visit) (string, error) {
	return catalogsPath, v.API.RemoveCatalog(ctx, catalogOf(v))
}
