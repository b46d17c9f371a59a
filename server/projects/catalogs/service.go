package catalogs

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/project/catalog"
	"paas/store/command"
)

func (m *Manager) Catalogs(ctx context.Context) ([]api.CatalogInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	var all []api.CatalogInfo
	deadline := time.Now().Add(firstFetchWait)
	for c := range st.Catalogs() {
		content, problem := m.contentOf(ctx, c, deadline)
		info := describe(c, content)
		info.Error = problem
		all = append(all, *info)
	}
	return all, nil
}

// describe returns a catalog without its token. content may be nil.
func describe(c *cluster.Catalog, content *catalog.Catalog) *api.CatalogInfo {
	info := &api.CatalogInfo{Catalog: *c}
	info.Token = cluster.Secret{}
	if content == nil {
		return info
	}
	info.Layout = content.Layout
	for i := range content.Templates {
		if content.Templates[i].Status == api.TemplateRefused {
			info.Refused++
		} else {
			info.Accepted++
		}
	}
	return info
}

func (m *Manager) AddCatalog(ctx context.Context, in api.AddCatalog) (*api.CatalogInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	c, err := m.draft(ctx, in)
	if err != nil {
		return nil, err
	}
	add := command.AddCatalog{By: m.By(ctx), Catalog: *c}
	if err := cmp.Or(m.Authorize(add), command.CheckLevel(st, add), command.CheckNewCatalog(st, c)); err != nil {
		return nil, err
	}
	return m.pinHead(ctx, c, func() command.Command { return command.AddCatalog{By: m.By(ctx), Catalog: *c} })
}

// draft returns the catalog of a request, without a commit.
func (m *Manager) draft(ctx context.Context, in api.AddCatalog) (*cluster.Catalog, error) {
	if err := in.Name.Validate(); err != nil {
		return nil, err
	}
	text := cmp.Or(in.URL, api.KnownCatalogs()[in.Name])
	if text == "" {
		return nil, cluster.Invalid("catalog", "catalog %s needs a URL", in.Name).Because("only coolify and dokploy are known by name").
			WithFix("give its clone URL", "paas templates add %s URL", in.Name)
	}
	u, err := cluster.ParseSourceURL(text)
	if err != nil {
		return nil, err
	}
	c := &cluster.Catalog{Name: in.Name, URL: u.String(), Branch: in.Branch, Username: in.Username, CA: in.CA,
		Inside: rest.ActorFrom(ctx).May(cluster.RoleOwner, "")}
	switch token := in.Token.Reveal(); {
	case len(token) > cluster.MaxSourceTokenBytes || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, cluster.Invalid("catalog", "the token is not valid").
			Because("it must have at most %d printable ASCII characters, and no spaces", cluster.MaxSourceTokenBytes).
			WithHint("copy it again from the Git server")
	case token != "":
		c.Token, err = m.Sealer.Seal([]byte(token), c.TokenPurpose())
	}
	return c, err
}

func (m *Manager) UpdateCatalog(ctx context.Context, name cluster.CatalogName) (*api.CatalogInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	old, err := st.Catalog(name)
	if err := cmp.Or(m.Authorize(command.UpdateCatalog{By: m.By(ctx), Name: name}), err); err != nil {
		return nil, err
	}
	c := new(*old)
	return m.pinHead(ctx, c, func() command.Command {
		return command.UpdateCatalog{By: m.By(ctx), Name: name, URL: c.URL, From: old.Commit, Commit: c.Commit}
	})
}

// pinHead sets c.Commit to the newest commit and reads its templates. Only then does it propose the change.
func (m *Manager) pinHead(ctx context.Context, c *cluster.Catalog, change func() command.Command) (_ *api.CatalogInfo, err error) {
	if c.Commit, err = m.config.Repositories.CatalogHead(ctx, c); err != nil {
		return nil, err
	}
	content, err := m.fetch(ctx, c)
	if err != nil {
		return nil, err
	}
	defer m.hold(c, content)()
	if _, err := m.Store.Propose(ctx, change()); err != nil {
		return nil, err
	}
	stored, err := m.Store.State().Catalog(c.Name)
	if err != nil {
		return nil, err
	}
	return describe(stored, content), nil
}

func (m *Manager) RemoveCatalog(ctx context.Context, name cluster.CatalogName) error {
	_, err := m.Store.Propose(ctx, command.RemoveCatalog{By: m.By(ctx), Name: name})
	return err
}

// lists returns the templates of one catalog, or for "" the built-in ones and those of all catalogs. missing describes
// the first catalog that is not available.
func (m *Manager) lists(ctx context.Context, only cluster.CatalogName) (all [][]api.Template, missing *cluster.Error, err error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, nil, err
	}
	if only == "" {
		all = append(all, m.builtIn())
	} else if _, err := st.Catalog(only); err != nil {
		if api.KnownCatalogs()[only] != "" {
			err = cluster.NotFound("catalog", "no catalog %q", only).WithFix("an operator can add it", "paas templates add %s", only)
		}
		return nil, nil, err
	}
	deadline := time.Now().Add(firstFetchWait)
	for c := range st.Catalogs() {
		if only != "" && c.Name != only {
			continue
		}
		content, problem := m.contentOf(ctx, c, deadline)
		missing = cmp.Or(missing, problem)
		if problem == nil {
			all = append(all, content.Templates)
		}
	}
	return all, missing, nil
}

func (m *Manager) Templates(ctx context.Context, q api.TemplateQuery) (page paging.Page[api.Template], err error) {
	all, missing, err := m.lists(ctx, q.Catalog)
	if err != nil {
		return page, err
	}
	if missing != nil && q.Catalog != "" {
		return page, missing
	}
	return q.Select(all...)
}

func (m *Manager) Template(ctx context.Context, name string) (*api.Template, error) {
	if i := slices.IndexFunc(m.builtIn(), func(t api.Template) bool { return t.Name == name }); i >= 0 {
		return new(m.builtIn()[i]), nil
	}
	prefix, base := "", name
	if before, after, found := strings.Cut(name, "/"); found && before != "" {
		prefix, base = before, after
	}
	all, missing, err := m.lists(ctx, cluster.CatalogName(prefix))
	if err != nil {
		return nil, err
	}
	if missing != nil { // it may have the name too
		return nil, missing
	}
	var found *api.Template
	var matches, others []string
	for _, list := range all {
		for i := range list {
			others = append(others, list[i].BaseName())
			if list[i].BaseName() == base {
				found, matches = &list[i], append(matches, list[i].Name)
			}
		}
	}
	switch len(matches) {
	case 0:
		slices.Sort(others)
		return nil, cluster.NotFound("template", "no template %.100q", name).
			WithFix("search for it", "paas templates --search WORDS").WithNearest(base, slices.Compact(others))
	case 1:
		return new(*found), nil
	}
	return nil, cluster.Invalid("template", "template %s is in several catalogs", base).
		Because("it can be %s", strings.Join(matches, " or ")).WithFix("name the catalog", "paas templates %s", matches[0])
}
