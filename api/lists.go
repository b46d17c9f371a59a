package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// searchable adds paging and search to a list that is cheap to compute whole. describe returns an item's key and the
// text to search.
func searchable[T any](name string, all func(context.Context) ([]T, error), describe func(*T) (paging.Key, string),
) func(context.Context, paging.Query) (paging.Page[T], error) {
	return func(ctx context.Context, q paging.Query) (paging.Page[T], error) {
		items, err := all(ctx)
		if err != nil || q == (paging.Query{}) {
			return paging.Page[T]{Items: items}, err
		}
		matches := q.Matcher()
		return paging.Slice(name, q, items, func(item *T) (paging.Key, bool) {
			key, text := describe(item)
			return key, matches(text)
		})
	}
}

// lacksPaging reports whether err comes from a server of a version without paging. The client then fetches the whole
// list and selects the page itself, so that lists work while such a server is still the leader.
func lacksPaging(err error) bool {
	var e *cluster.Error
	return errors.As(err, &e) && (e.Code == "route" ||
		e.Kind == cluster.KindInvalid && strings.HasPrefix(e.Reason, "query.") && strings.Contains(e.Reason, " is not known"))
}

// allows reports whether a filter with several values accepts v. An empty filter accepts all.
func allows[S ~string](filter []string, v S) bool {
	return len(filter) == 0 || slices.Contains(filter, string(v))
}

// BuildListService lists builds across apps.
type BuildListService interface {
	// ListBuilds lists the builds of the apps that the caller may see, newest first.
	ListBuilds(ctx context.Context, q BuildQuery) (paging.Page[cluster.Build], error)
}

// BuildQuery selects builds. Search matches the name of their app.
type BuildQuery struct {
	paging.Query
	App   cluster.AppName `query:"app" doc:"Filter by app"`
	State []string        `query:"state" enum:"running,succeeded,failed,cancelled" doc:"Any of these states"`
}

// BuildKey returns the position of a build in lists.
func BuildKey(b *cluster.Build) paging.Key {
	return paging.Key{Rank: -b.CreatedAt.UnixNano(), Text: string(b.App), Name: string(b.ID)}
}

// AppFilter returns a function that reports whether the builds of an app can match q.
func (q BuildQuery) AppFilter() func(cluster.AppName) bool {
	matches := q.Matcher()
	return func(app cluster.AppName) bool { return (q.App == "" || q.App == app) && matches(string(app)) }
}

// MatchesState reports whether builds in state s can match q.
func (q BuildQuery) MatchesState(s cluster.BuildState) bool { return allows(q.State, s.String()) }

// Select returns the page of all that q asks for.
func (q BuildQuery) Select(all []cluster.Build) (paging.Page[cluster.Build], error) {
	ofApp := q.AppFilter()
	return paging.Slice("builds", q.Query, all, func(b *cluster.Build) (paging.Key, bool) {
		return BuildKey(b), ofApp(b.App) && q.MatchesState(b.State)
	})
}

// DomainListService lists domains across apps.
type DomainListService interface {
	// ListDomains lists the domains of the apps that the caller may see, by host name. It checks neither DNS nor
	// certificates, so it sets only Domain, Default and TLS.
	ListDomains(ctx context.Context, q DomainQuery) (paging.Page[DomainInfo], error)
}

// DomainQuery selects domains. Search matches the host name and the name of the app.
type DomainQuery struct {
	paging.Query
	App  cluster.AppName `query:"app" doc:"Filter by app"`
	Kind string          `query:"kind" enum:"default,custom" doc:"Only the apps' default domains, or only the others"`
}

// Filter returns a function that returns a domain's key and whether it matches q.
func (q DomainQuery) Filter() func(*DomainInfo) (paging.Key, bool) {
	matches := q.Matcher()
	return func(d *DomainInfo) (paging.Key, bool) {
		return paging.Key{Text: d.HostPath(), ID: string(d.App)}, (q.App == "" || q.App == d.App) &&
			(q.Kind == "" || (q.Kind == "default") == d.Default) && (q.Search == "" || matches(d.HostPath(), string(d.App)))
	}
}

// VolumeListService lists volumes across apps.
type VolumeListService interface {
	// ListVolumes lists the volumes that the caller may see, by app, then age.
	ListVolumes(ctx context.Context, q VolumeQuery) (paging.Page[VolumeInfo], error)
}

// VolumeQuery selects volumes. Search matches their name and that of their app.
type VolumeQuery struct {
	paging.Query
	App     cluster.AppName `query:"app" doc:"Filter by app"`
	Node    string          `query:"node" maxLength:"200" doc:"The name or ID of the node that has the data"`
	AppGone bool            `query:"app_gone" doc:"Only the volumes of destroyed apps"`
}

// Validate checks the filters that take any text.
func (q VolumeQuery) Validate() error {
	return cmp.Or(q.Query.Validate(), paging.ValidateText("node", q.Node))
}

// Filter returns a function that returns a volume's key and whether it matches q. That function reads NodeName and
// AppGone only if q has a filter for them, and no other field outside Volume.
func (q VolumeQuery) Filter() func(*VolumeInfo) (paging.Key, bool) {
	matches := q.Matcher()
	return func(v *VolumeInfo) (paging.Key, bool) {
		return paging.Key{Text: string(v.App) + "/", Name: string(v.ID), ID: string(v.Name)},
			(q.App == "" || q.App == v.App) && (!q.AppGone || v.AppGone) &&
				(q.Node == "" || q.Node == v.NodeName || q.Node == string(v.Node)) &&
				(q.Search == "" || matches(string(v.Name), string(v.App)))
	}
}

var (
	listAllBuildsRoute = rest.Declare[BuildQuery, []cluster.Build]("GET /v1/builds", "list-all-builds",
		"List the builds visible to the token, newest first", rest.Filtered(cluster.RoleViewer))
	listAllDomainsRoute = rest.Declare[DomainQuery, []DomainInfo]("GET /v1/domains", "list-all-domains",
		"List the domains visible to the token", rest.Filtered(cluster.RoleViewer))
	listAllVolumesRoute = rest.Declare[VolumeQuery, []VolumeInfo]("GET /v1/volumes", "list-all-volumes",
		"List the volumes visible to the token", rest.Filtered(cluster.RoleViewer))
)

func addResourceListRoutes(t *rest.Table, s *Services) {
	rest.HandleList(t, listAllBuildsRoute, func(ctx context.Context, q BuildQuery) (p paging.Page[cluster.Build], err error) {
		if err := mayFilter(ctx, q.App); err != nil {
			return p, err
		}
		return s.BuildLists.ListBuilds(ctx, q)
	})
	rest.HandleList(t, listAllDomainsRoute, func(ctx context.Context, q DomainQuery) (p paging.Page[DomainInfo], err error) {
		if err := mayFilter(ctx, q.App); err != nil {
			return p, err
		}
		return s.DomainLists.ListDomains(ctx, q)
	})
	rest.HandleList(t, listAllVolumesRoute, func(ctx context.Context, q VolumeQuery) (p paging.Page[VolumeInfo], err error) {
		if err := mayFilter(ctx, q.App); err != nil {
			return p, err
		}
		return s.Volumes.ListVolumes(ctx, q)
	})
}

func (c *Client) ListBuilds(ctx context.Context, q BuildQuery) (paging.Page[cluster.Build], error) {
	p, err := rest.CallList(ctx, c.rest, listAllBuildsRoute, q)
	if !lacksPaging(err) {
		return p, err
	}
	apps, err := c.Apps(ctx)
	var all []cluster.Build
	for i, ofApp := 0, q.AppFilter(); i < len(apps) && err == nil; i++ {
		if ofApp(apps[i].Name) {
			var builds []cluster.Build
			builds, err = c.Builds(ctx, apps[i].Name)
			all, err = append(all, builds...), ignoreDestroyed(err)
		}
	}
	if err != nil {
		return p, err
	}
	return q.Select(all)
}

func (c *Client) ListDomains(ctx context.Context, q DomainQuery) (paging.Page[DomainInfo], error) {
	p, err := rest.CallList(ctx, c.rest, listAllDomainsRoute, q)
	if !lacksPaging(err) {
		return p, err
	}
	apps, err := c.Apps(ctx)
	var all []DomainInfo
	for i := 0; i < len(apps) && err == nil; i++ {
		if a := &apps[i]; a.Service == nil && !a.Destroying && (q.App == "" || q.App == a.Name) {
			var domains []DomainInfo
			domains, err = c.Domains(ctx, a.Name)
			all, err = append(all, domains...), ignoreDestroyed(err)
		}
	}
	if err != nil {
		return p, err
	}
	return paging.Slice("domains", q.Query, all, q.Filter())
}

// ignoreDestroyed drops the error for an app that was destroyed after it was listed.
func ignoreDestroyed(err error) error {
	if cluster.KindOf(err) == cluster.KindNotFound {
		return nil
	}
	return err
}

func (c *Client) ListVolumes(ctx context.Context, q VolumeQuery) (paging.Page[VolumeInfo], error) {
	p, err := rest.CallList(ctx, c.rest, listAllVolumesRoute, q)
	if !lacksPaging(err) {
		return p, err
	}
	all, err := c.Volumes(ctx, "")
	if err != nil {
		return p, err
	}
	return paging.Slice("volumes", q.Query, all, q.Filter())
}
