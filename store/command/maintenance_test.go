package command

import (
	"strings"
	"testing"

	"paas/cluster"

	"pgregory.net/rapid"
)

func (g *commands) drawMaintenance() Command {
	return SetMaintenance{By: g.by(), App: g.app(), On: rapid.Bool().Draw(g.t, "on"),
		Page: pick(g.t, "page", "", "<h1>Back soon</h1>", "no page")}
}

func TestMaintenance(t *testing.T) {
	r := withApp(t)
	r.same(SetMaintenance{By: by(2), App: "blog"})
	for _, bad := range []string{"Back soon", "<h1>\x00", "<p>" + strings.Repeat("a", cluster.MaxPageBytes)} {
		r.refuse(SetMaintenance{By: by(2), App: "blog", On: true, Page: bad}, cluster.KindInvalid, "page")
	}
	for _, step := range []struct {
		page, action string
	}{{"", "maintenance.began"}, {"<h1>Back soon</h1>", "maintenance.page"}, {"", "maintenance.page"}} {
		c := SetMaintenance{By: by(3), App: "blog", On: true, Page: step.page}
		r.must(c)
		r.same(c)
		m, table := r.app("blog").Maintenance, r.state.Routes()
		if m == nil || !m.Since.Equal(by(3).At) || m.Own != (step.page != "") || r.lastEvent().Action != step.action {
			t.Errorf("%q: %+v, %s", step.page, m, r.lastEvent().Action)
		}
		if !table.Routes[0].Maintenance || table.Pages["blog"] != step.page {
			t.Errorf("%q: routers get %+v", step.page, table)
		}
	}
	r.must(SetMaintenance{By: by(4), App: "blog"})
	if table := r.state.Routes(); r.app("blog").Maintenance != nil || table.Routes[0].Maintenance || len(table.Pages) > 0 {
		t.Errorf("after the end: %+v", table)
	}
}
