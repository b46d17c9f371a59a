package whatif

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestVisitorsAreForecast(t *testing.T) {
	all := []cluster.NodeID{"h1", "h2", "h3"}
	for _, c := range []struct {
		entry       api.Entry
		flags, want string
	}{
		{api.Entry{Kind: api.EntryNone}, "lose node=h1", "but visitors may not reach it|unreachable those who|paas help failover-address"},
		{api.Entry{Kind: api.EntryNone}, "lose node=h4", "the cluster survives <nil> []"},
		{api.Entry{Kind: api.EntryFloating, Routers: all}, "lose node=h1", "the cluster survives &{fails-over a remaining router holds"},
		{api.Entry{Kind: api.EntryFloating, Routers: all}, "lose node=h1 lose node=h2", "the quorum is lost &{fails-over"},
		{api.Entry{Kind: api.EntryFloating, Routers: all[:1]}, "lose node=h1", "unreachable no remaining router can hold|paas cluster status"},
		{api.Entry{Kind: api.EntryDNS, Routers: all}, "lose node=h1", "fails-over the DNS records"},
		{api.Entry{Kind: api.EntryDNS, Routers: all}, "lose node=h1 lose node=h2", "unreachable the DNS records of lost routers stay"},
		{api.Entry{Kind: api.EntryLoadBalancer, Routers: all}, "lose node=h1", "fails-over the load balancer"},
	} {
		w := newWorld("abca")
		w.entry = &c.entry
		report, err := w.ask(c.flags)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintln(report.Losses[0].Summary, report.Losses[0].Visitors, report.Advice)
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(got, part) {
				t.Errorf("%s, %s: %q lacks %q", c.entry.Kind, c.flags, got, part)
			}
		}
	}
}
