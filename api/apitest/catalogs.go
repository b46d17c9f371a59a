package apitest

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
)

func (f *Fake) Catalogs(ctx context.Context) ([]api.CatalogInfo, error) {
	d, err := f.read(ctx, "Catalogs")
	return d.Catalogs, err
}

func (f *Fake) Templates(ctx context.Context, q api.TemplateQuery) (page paging.Page[api.Template], err error) {
	d, err := f.read(ctx, "Templates")
	if err != nil {
		return page, err
	}
	return q.Select(d.Templates)
}

func (f *Fake) Template(ctx context.Context, name string) (*api.Template, error) {
	d, err := f.read(ctx, "Template", name)
	if err != nil || f.Data == nil {
		return &api.Template{}, err
	}
	var names []string
	for _, t := range d.Templates {
		names = append(names, t.Name)
		if t.Name == name {
			return &t, nil
		}
	}
	return nil, cluster.NotFound("template", "no template %q", name).WithNearest(name, names)
}
