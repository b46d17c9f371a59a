package logs

import (
	"testing"

	"paas/api"
)

func TestDrainsShowDeliveryCounters(t *testing.T) {
	row := func(failing bool) drainRow {
		return drainRow{DrainInfo: api.DrainInfo{DrainState: api.DrainState{Failing: failing}}}
	}
	for want, c := range map[string]struct {
		p               drainsPage
		failing, others int
	}{
		"No log drains for shop":        {drainsPage{App: "shop"}, 0, 1},
		"No log drains for the cluster": {drainsPage{}, 0, 0},
		"1 log drain is active":         {drainsPage{Drains: []drainRow{row(false)}}, 0, 0},
		"1 of 2 log drains failing":     {drainsPage{Drains: []drainRow{row(false), row(true)}}, 1, 0},
	} {
		if got, _ := c.p.headline(c.failing, c.others); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestHTTPDrainsGetAFreeName(t *testing.T) {
	all := make([]api.DrainInfo, 1)
	all[0].Name = "blog-http"
	if global, second := httpDrainName(all, ""), httpDrainName(all, "blog"); global != "http" || second != "blog-http-2" {
		t.Errorf("got %s and %s", global, second)
	}
}
