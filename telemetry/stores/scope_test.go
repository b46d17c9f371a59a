package stores

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"paas/telemetry"
)

func TestSamplesOfAnEarlierAppAreHidden(t *testing.T) {
	s := openTemp(t)
	w := world{start: time.Now().Add(-10 * time.Minute).Truncate(time.Second)}
	w.fill(t, s, 0, 61)
	at := func(i int) string { return fmt.Sprint(w.at(i).Unix()) }
	const blog, shop = `paas_router_requests_total{app="blog",code_class="2xx"}`, `paas_router_requests_total{app="shop",code_class="2xx"}`
	for _, c := range []struct {
		since       int // of blog
		path, query string
		want        string
	}{
		{51, "query", "count_over_time(" + blog + "[1h])", `"10"`},
		{51, "query", "min_over_time(" + blog + "[1h])", `"2550"`},
		{51, "query", "count_over_time(" + shop + "[1h])", `"61"`},
		{51, "query", blog + " offset 2m", `"result":[]`},
		{51, "query", blog + " @ " + at(50), `"result":[]`},
		{51, "query_range", "sum(" + blog + ")", `"values":[[` + at(60) + `,"3000"]]`},
		{60, "series", "", `"app":"blog"`},
		{61, "series", "", `[{"__name__":"paas_router_requests_total","app":"shop"`},
		{60, "label/app/values", "", `["blog","shop"]`},
		{61, "label/app/values", "", `["shop"]`},
		{61, "labels", "", `["__name__","app","code_class","node"]`},
	} {
		form := url.Values{"query": {c.query}, "time": {at(60)}, "start": {at(0)}, "end": {at(60)}, "step": {"1m"},
			"match[]":           {`{code_class="2xx"}`},
			telemetry.AppsSince: {telemetry.AppSince("blog", w.at(c.since))}}
		if got := ask(t, s, c.path, form, "blog", "shop"); !strings.Contains(got, c.want) {
			t.Errorf("%s %s since %d: got %s, want %s", c.path, c.query, c.since, got, c.want)
		}
	}
}
