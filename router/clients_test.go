package router

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

// lastLogged returns the fields of the newest line of the request log.
func (b *bubble) lastLogged() []string {
	synctest.Wait()
	lines := b.r.Requests()[0].Lines
	return lines[len(lines)-1].Fields
}

func TestAgentsAndPathsAreDeniedAndLogged(t *testing.T) {
	rules := cluster.TrafficRules{DenyAgents: []string{"ExampleBot"}, DenyPaths: []string{"/Admin"}}
	withRules(t, rules, func(t *testing.T, b *bubble, c *http.Client) {
		for _, tt := range [][3]string{
			{"curl/8", "/", ""}, {"curl/8", "/administrator?/admin", ""}, {"Mozilla/5.0 (exampleBOT/2)", "/", "H-agent"},
			{"", "/admin", "H-path"}, {"", "//ADMIN/x", "H-path"}, {"", "/%61dmin%2Fx", "H-path"}, {"", "/admin;x", "H-path"},
			{"", "/x/../admin", "H-path"},
		} {
			req, _ := http.NewRequest(http.MethodGet, "https://a.localhost"+tt[1], nil)
			req.Header.Set("User-Agent", tt[0])
			resp, err := c.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			readAll(t, resp)
			if f := b.lastLogged(); resp.Header.Get("X-Router-Error") != tt[2] || metric.Label(f, "user_agent") != tt[0] {
				t.Errorf("%q: %q", tt, f)
			}
		}
	})
}

func TestTheLogHasOnlyTheAllowedPartOfAnAddress(t *testing.T) {
	for _, tt := range [][3]string{{"", "192.0.2.66", "192.0.2.66"}, {"short", "192.0.2.66", "192.0.2.0/24"},
		{"short", "2001:db8:1:2::3", "2001:db8:1::/48"}, {"none", "192.0.2.66", ""}} {
		ex := &exchange{origin: origin{client: tt[1]}, status: 403, failed: failAddress.code, agent: "\x1b" + strings.Repeat("x", 999),
			policy: newPolicy(&cluster.TrafficRules{LogAddress: cluster.AddressLogging(tt[0])})}
		line := lineOf(ex, "GET", []byte("/"), ex.start.Add(12360*time.Microsecond))
		if metric.Label(line.Fields, "client") != tt[2] || line.Text != strings.TrimSpace("GET / 403 12.4 ms H-address "+tt[2]) ||
			metric.Label(line.Fields, "user_agent") != "?"+strings.Repeat("x", 199) {
			t.Errorf("%q: %+v", tt, line)
		}
	}
}
