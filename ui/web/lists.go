package web

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
)

// PageSize is the number of rows on a page of a list.
const PageSize = 25

// Paging returns the page of a list that the URL's parameters "q" and "cursor" select.
func (v *Visit) Paging() paging.Query {
	query := v.Request.URL.Query()
	return paging.Query{Limit: PageSize, Cursor: query.Get("cursor"), Search: query.Get("q")}
}

// Filter returns a parameter of the URL as a filter for the API: nil if it is empty.
func (v *Visit) Filter(name string) []string {
	if value := v.Request.URL.Query().Get(name); value != "" {
		return []string{value}
	}
	return nil
}

// Pager is the data of the templates "search" and "pager".
type Pager struct {
	// Noun names the items in the plural, and Search is the text in the search field.
	Noun, Search string
	// From and To are the numbers of the first and the last row, counted from 1.
	From, To, Total int
	// Previous and Next are URLs, or "" if there is no such page.
	Previous, Next string
	// Filtered is set if the URL has a search or a filter.
	Filtered bool
}

// PagerOf returns the pager for a page of a list. Its links keep the URL's search and filters.
func PagerOf[T any](v *Visit, noun string, page paging.Page[T]) Pager {
	query := v.Request.URL.Query()
	p := Pager{Noun: noun, Search: query.Get("q"), From: page.Offset + 1, To: page.Offset + len(page.Items), Total: page.Total}
	query.Del("cursor")
	for name := range query {
		p.Filtered = p.Filtered || query.Get(name) != ""
	}
	link := func(cursor string) string {
		u := *v.Request.URL
		query.Del("cursor")
		if cursor != "" {
			query.Set("cursor", cursor)
		}
		u.RawQuery = query.Encode()
		return u.RequestURI()
	}
	if page.Offset > 0 {
		p.Previous = link(page.Previous)
	}
	if page.Next != "" {
		p.Next = link(page.Next)
	}
	return p
}

// Choice is the data of the template "choice": a filter with a few values.
type Choice struct {
	// Name is the URL's parameter, and Any the text for no filter.
	Name, Label, Any string
	Values           []string
	Selected         string
}

// Choice returns a filter with the value that it has in the URL.
func (v *Visit) Choice(name, label string, values ...string) Choice {
	return Choice{Name: name, Label: label, Any: "any " + name, Values: values, Selected: v.Request.URL.Query().Get(name)}
}

// AppSummaries returns all apps that match q and that the user may see, for menus and totals.
func (v *Visit) AppSummaries(ctx context.Context, q api.AppQuery) ([]api.AppSummary, error) {
	p, err := v.API.AppSummaries(ctx, q)
	return p.Items, err
}

// LinkedApps returns the apps that are linked to a database or an app, and that the user may see.
func (v *Visit) LinkedApps(ctx context.Context, to cluster.AppName) (names []cluster.AppName, err error) {
	apps, err := v.AppSummaries(ctx, api.AppQuery{LinkedTo: []string{string(to)}})
	for _, a := range apps {
		names = append(names, a.Name)
	}
	return names, err
}
