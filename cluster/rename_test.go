package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestQueriesMatchFormerNames(t *testing.T) {
	d := (&State{}).Draft(1)
	d.PutApp(App{Name: "blog"})
	d.PutApp(App{Name: "shop"})
	blog, _ := d.State().App("blog")
	if query := `up{app="blog"}`; blog.QueryWithFormerNames(query) != query {
		t.Errorf("an app that kept its name asks for %s", blog.QueryWithFormerNames(query))
	}
	d.RenameApp(*blog, "journal", time.Time{})
	journal, _ := d.State().App("journal")
	d.RenameApp(*journal, "weblog", time.Time{})
	s := d.State()
	weblog, err := s.App("weblog")
	if err != nil {
		t.Fatal(err)
	}
	for query, want := range map[string]string{
		`sum(up{app="weblog",code="5xx"}) / sum(up{app = 'weblog'})`: `sum(up{app=~"weblog|blog|journal",code="5xx"}) / sum(up{app=~"weblog|blog|journal"})`,
		`up{app!="weblog"} or up{my_app="weblog"} or up{app="shop"}`: `up{app!="weblog"} or up{my_app="weblog"} or up{app="shop"}`,
	} {
		if got := weblog.QueryWithFormerNames(query); got != want {
			t.Errorf("%s became %s", query, got)
		}
	}
	if got := s.WithFormer([]AppName{"shop", "weblog"}); !slices.Equal(got, []AppName{"shop", "weblog", "blog", "journal"}) {
		t.Errorf("the names are %v", got)
	}
	for name, want := range map[AppName]AppName{"blog": "weblog", "journal": "weblog", "weblog": "weblog", "shop": "shop",
		"none": "none", "": ""} {
		if got := s.CurrentName(name); got != want {
			t.Errorf("%q is called %q", name, got)
		}
	}
}
