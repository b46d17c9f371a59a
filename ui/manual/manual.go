package manual

import (
	"context"
	"net/http"
	"strings"

	"paas/cluster"
	"paas/docs"
	"paas/ui/web"
)

const resultsShown = 20

type group struct {
	Title string
	Pages []web.Link
}

type indexPage struct {
	Search string
	// Results have the title of their page as a note.
	Results []web.Link
	Groups  []group
}

// addressOf returns the URL for a reference such as "cache.md#cache-size".
func addressOf(ref string) string { return "/manual/" + strings.Replace(ref, ".md", "", 1) }

func linkTo(s docs.Section) web.Link { return web.Link{Address: addressOf(s.Ref), Name: s.Title} }

func index() (all []group) {
	for _, g := range docs.Index() {
		next := group{Title: g.Title}
		for _, page := range g.Pages {
			next.Pages = append(next.Pages, linkTo(page))
		}
		all = append(all, next)
	}
	return all
}

func showIndex(_ context.Context, v *web.Visit) (*web.View, error) {
	p := &indexPage{Search: v.Paging().Search, Groups: index()}
	found := docs.Search(p.Search[:min(200, len(p.Search))])
	for _, m := range found[:min(resultsShown, len(found))] {
		link := linkTo(m.Section)
		if file, _, isPart := strings.Cut(m.Ref, "#"); isPart {
			page, _ := docs.Open(file) // it has the match
			link.Note = page.Title
		}
		p.Results = append(p.Results, link)
	}
	return v.ClusterView("manual-index", "Manual", "/manual").With("paas help", p), nil
}

func showPage(_ context.Context, v *web.Visit) (*web.View, error) {
	s, ok := docs.Open(v.Request.PathValue("page"))
	if !ok {
		return nil, cluster.NotFound("page", "the manual has no such page").WithHint("see: paas help")
	}
	return v.ClusterView("manual", s.Title+" · Manual", "/manual").With("paas help "+s.Ref, render(s.Markdown)), nil
}

// serveFile sends a picture or a download. It needs no session, because they are the same in every cluster.
func serveFile(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	http.ServeFileFS(w, r, docs.Pages, r.PathValue("file"))
}
