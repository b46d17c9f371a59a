package stores

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestEndpointsThatGrafanaProbesExist(t *testing.T) {
	s := openTemp(t)
	for path, want := range map[string]string{"status/buildinfo": `"version":"3.`, "rules": `{"groups":[]}`,
		"query_exemplars": "[]"} {
		if got := ask(t, s, path, nil); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

func TestLimitCutsResults(t *testing.T) {
	s, now := openTemp(t), time.Now()
	measure(t, s, now, "metric_a", "metric_b", "metric_c")
	at, all := strconv.FormatInt(now.Unix()+1, 10), `{__name__=~"metric_."}`
	for path, form := range map[string]url.Values{"query": {"query": {all}, "time": {at}}, "series": {"match[]": {all}},
		"query_range": {"query": {all}, "start": {at}, "end": {at}, "step": {"1"}}, "label/__name__/values": {}} {
		for limit, want := range map[string]int{"0": 3, "2": 2} {
			form.Set("limit", limit)
			if got := ask(t, s, path, form); strings.Count(got, `"metric_`) != want {
				t.Errorf("%s with limit %s: %s", path, limit, got)
			}
		}
		form.Set("limit", "few")
		if status, got := answer(t, s, path, form); status != http.StatusBadRequest {
			t.Errorf("%s with an invalid limit: %d %s", path, status, got)
		}
	}
}
