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

// addressOf returns the URL for a reference such as "router.md#rate-limits".
func addressOf(ref string) string { return "/manual/" + strings.Replace(ref, ".md", "", 1) }

func linkTo(s docs.Section) web.Link { return web.Link{Address: addressOf(s.Ref), Name: s.Title} }

func index() (all []group) {
	for _, g := range docs.Index() {
		next := group{Title: g.Title}
		for _, page := range g.Pages {
			next.Pages = append(next.Pages, linkTo(page.Section))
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
	name := v.Request.PathValue("page")
	s, ok := docs.Open(name)
	if !ok {
		return nil, cluster.NotFound("page", "the manual has no such page").WithDetails("", "paas help")
	}
	return v.ClusterView("manual", s.Title+" · Manual", "/manual").With("paas help "+s.Ref, articleAt(name, s)), nil
}

// articleAt renders s for the URL with the given page name. A redirect cannot serve an alias, because browsers do not
// send the anchor, and the sections of one former page may now be on several.
func articleAt(name string, s docs.Section) article {
	a := render(s)
	if page, _ := docs.Open(s.File); page.Ref != s.Ref {
		link := linkTo(page)
		a.Page = &link
	}
	a.Moved = map[string]web.Link{}
	for alias, ref := range docs.Aliases() {
		if anchor, ok := strings.CutPrefix(alias, strings.TrimSuffix(name, ".md")+".md#"); ok && ref != s.Ref {
			to, _ := docs.Open(ref) // a test of docs opens all aliases
			a.Moved[anchor] = linkTo(to)
		}
	}
	return a
}

// serveFile sends a picture or a download. It needs no session, because they are the same in every cluster.
func serveFile(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	http.ServeFileFS(w, r, docs.Pages, r.PathValue("file"))
}
