package api

import (
	"context"
	"strings"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// CatalogService manages catalogs, and serves their templates together with the built-in ones.
type CatalogService interface {
	// Catalogs lists the catalogs by name. One whose commit cannot be fetched has an Error.
	Catalogs(ctx context.Context) ([]CatalogInfo, error)
	// AddCatalog fetches a repository, and pins the catalog to its newest commit. It returns KindConflict if the name is
	// taken or the fetch fails, and KindInvalid if the repository has no templates or too many.
	AddCatalog(ctx context.Context, in AddCatalog) (*CatalogInfo, error)
	// UpdateCatalog pins a catalog to the newest commit of its branch. After an error it keeps its commit.
	UpdateCatalog(ctx context.Context, name cluster.CatalogName) (*CatalogInfo, error)
	// RemoveCatalog returns KindNotFound if there is no such catalog.
	RemoveCatalog(ctx context.Context, name cluster.CatalogName) error
	// Templates lists templates without their files. It omits the catalogs that have an Error.
	Templates(ctx context.Context, q TemplateQuery) (paging.Page[Template], error)
	// Template returns a template with its files. The name needs no prefix if it is built in, or in only one catalog.
	Template(ctx context.Context, name string) (*Template, error)
}

// KnownCatalogs returns the URLs of the catalogs that can be added by name alone.
func KnownCatalogs() map[cluster.CatalogName]string {
	return map[cluster.CatalogName]string{
		"coolify": "https://github.com/coollabsio/coolify.git",
		"dokploy": "https://github.com/Dokploy/templates.git",
	}
}

// AddCatalog is a request to add a catalog.
type AddCatalog struct {
	Name     cluster.CatalogName `json:"name"`
	URL      string              `json:"url,omitempty" doc:"The HTTP clone URL; optional for the names coolify and dokploy"`
	Branch   string              `json:"branch,omitempty" doc:"By default the repository's default branch"`
	Token    cluster.Redacted    `json:"token,omitempty" doc:"An access token"`
	Username string              `json:"username,omitempty" doc:"The token's user, for servers that check it"`
	CA       string              `json:"ca,omitempty" doc:"PEM certificates to trust instead of the host's"`
}

// CatalogInfo is a catalog with a summary of its commit.
type CatalogInfo struct {
	cluster.Catalog
	Layout string `json:"layout,omitempty" enum:"dokploy,coolify,plain"`
	// Accepted includes the tested templates.
	Accepted int `json:"accepted"`
	Refused  int `json:"refused"`
	// Error is set while the leader does not have the commit.
	Error *cluster.Error `json:"error,omitempty"`
}

// TemplateStatus tells how far a template is known to work.
type TemplateStatus string

const (
	TemplateTested   TemplateStatus = "tested"   // it is accepted, and its author has run it on paas
	TemplateAccepted TemplateStatus = "accepted" // paas can translate it
	TemplateRefused  TemplateStatus = "refused"
)

// Template is a Compose file for one program.
type Template struct {
	// Name is CATALOG/NAME, unless the template is built in.
	Name        string              `json:"name"`
	Catalog     cluster.CatalogName `json:"catalog,omitempty"`
	Description string              `json:"description"`
	Tags        []string            `json:"tags,omitempty"`
	// Tested names the software with which it has run; "" if it never has.
	Tested string         `json:"tested"`
	Status TemplateStatus `json:"status" enum:"tested,accepted,refused"`
	// Compared names the source code with which the plan of exactly these files was compared; "" if it never was.
	Compared string `json:"compared,omitempty"`
	// Reason explains a refusal.
	Reason string `json:"reason,omitempty"`
	// OffersManaged is set if its plan offers a managed database in place of a Postgres image.
	OffersManaged bool `json:"offers_managed,omitempty"`

	// Lists omit the remaining fields. Notes explain the first steps, and Files lie next to the Compose file.
	Compose string            `json:"compose,omitempty"`
	Notes   []string          `json:"notes,omitempty"`
	Files   map[string]string `json:"files,omitempty"`
}

// BaseName returns the name without the catalog.
func (t *Template) BaseName() string { return strings.TrimPrefix(t.Name, string(t.Catalog)+"/") }

// TemplateQuery selects templates. Search matches the name, the description and the tags.
type TemplateQuery struct {
	paging.Query
	Catalog cluster.CatalogName `query:"catalog" doc:"Only the templates of this catalog"`
	Status  []string            `query:"status" enum:"tested,accepted,refused" doc:"Any of these statuses"`
}

// Select returns the page of all that q asks for, without files. Templates whose name matches the search come first.
// Among equals, built-in templates lead and refused ones come last.
func (q TemplateQuery) Select(all ...[]Template) (paging.Page[Template], error) {
	matches := q.Matcher()
	page, err := paging.Select("templates", q.Query, func(yield func(paging.Key, *Template) bool) {
		for _, list := range all {
			for i := range list {
				t := &list[i]
				if q.Catalog != "" && q.Catalog != t.Catalog || !allows(q.Status, t.Status) ||
					!matches(append([]string{t.Name, t.Description}, t.Tags...)...) {
					continue
				}
				if !yield(templateKey(t, matches), t) {
					return
				}
			}
		}
	})
	return paging.Map(page, func(t *Template) Template {
		summary := *t
		summary.Compose, summary.Notes, summary.Files = "", nil, nil
		return summary
	}), err
}

func templateKey(t *Template, matches func(...string) bool) paging.Key {
	key := paging.Key{Text: strings.ToLower(t.BaseName()), ID: t.Name}
	if !matches(t.BaseName()) {
		key.Rank = 3
	}
	if t.Status == TemplateRefused {
		key.Rank += 2
	} else if t.Catalog != "" {
		key.Rank++
	}
	return key
}

type catalogInput struct {
	Name cluster.CatalogName `path:"name" doc:"The catalog's name"`
}

type templateInput struct {
	Name string `query:"name" required:"true" maxLength:"200" doc:"NAME or CATALOG/NAME"`
}

var (
	listCatalogsRoute = rest.Declare[noInput, []CatalogInfo]("GET /v1/catalogs", "list-catalogs",
		"List catalogs of templates", rest.Filtered(cluster.RoleViewer))
	addCatalogRoute = rest.Declare[withBody[AddCatalog], *CatalogInfo]("POST /v1/catalogs", "add-catalog",
		"Add a catalog of templates", rest.OnCluster(cluster.RoleOperator)).WithTimeout(rest.LongTimeout)
	updateCatalogRoute = rest.Declare[catalogInput, *CatalogInfo]("POST /v1/catalogs/{name}/update", "update-catalog",
		"Pin a catalog to its newest commit", rest.OnCluster(cluster.RoleOperator)).WithTimeout(rest.LongTimeout)
	removeCatalogRoute = rest.Declare[catalogInput, rest.NoContent]("DELETE /v1/catalogs/{name}", "remove-catalog",
		"Remove a catalog", rest.OnCluster(cluster.RoleOperator))
	listTemplatesRoute = rest.Declare[TemplateQuery, []Template]("GET /v1/templates", "list-templates",
		"List and search templates", rest.Filtered(cluster.RoleViewer))
	showTemplateRoute = rest.Declare[templateInput, *Template]("GET /v1/template", "show-template",
		"Show a template with its files", rest.Filtered(cluster.RoleDeveloper))
)

func addCatalogRoutes(t *rest.Table, s CatalogService) {
	rest.Handle(t, listCatalogsRoute, s.Catalogs)
	rest.Handle(t, addCatalogRoute, s.AddCatalog)
	rest.Handle(t, updateCatalogRoute, s.UpdateCatalog)
	rest.Perform(t, removeCatalogRoute, s.RemoveCatalog)
	rest.HandleList(t, listTemplatesRoute, s.Templates)
	rest.Handle(t, showTemplateRoute, s.Template)
}

func (c *Client) Catalogs(ctx context.Context) ([]CatalogInfo, error) {
	return listCatalogsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) AddCatalog(ctx context.Context, in AddCatalog) (*CatalogInfo, error) {
	return addCatalogRoute.Call(ctx, c.rest, withBody[AddCatalog]{in})
}

func (c *Client) UpdateCatalog(ctx context.Context, name cluster.CatalogName) (*CatalogInfo, error) {
	return updateCatalogRoute.Call(ctx, c.rest, catalogInput{name})
}

func (c *Client) RemoveCatalog(ctx context.Context, name cluster.CatalogName) error {
	return removeCatalogRoute.Send(ctx, c.rest, catalogInput{name})
}

func (c *Client) Templates(ctx context.Context, q TemplateQuery) (paging.Page[Template], error) {
	return rest.CallList(ctx, c.rest, listTemplatesRoute, q)
}

func (c *Client) Template(ctx context.Context, name string) (*Template, error) {
	return showTemplateRoute.Call(ctx, c.rest, templateInput{name})
}
