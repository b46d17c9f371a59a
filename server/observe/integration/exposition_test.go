package integration

import (
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/identity"
	"paas/server/servertest"
)

// "self" selects the host that gets the request. Only the leader adds the cluster-wide metrics, so none is exported
// twice.
func TestExpositionOfOneHost(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		agent := h.Member(identity.RoleAgent)
		reading := metric.SampleSet{}
		reading.Add(metric.NodeCPUs, 7)
		h.Server.Components().Observer.AddSamples(agent.ID, []metric.SampleSet{reading}, time.Now())
		ask := func(query string) (int, string) {
			req := h.NewRequest("/metrics" + query)
			req.Header.Set("Authorization", "Bearer "+h.Token)
			res, err := (&http.Transport{DialContext: servertest.Dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
				DisableKeepAlives: true}).RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			text, err := io.ReadAll(res.Body)
			if err != nil {
				t.Fatal(err)
			}
			return res.StatusCode, string(text)
		}
		h.Await("the leader measured the cluster", func() bool { _, text := ask(""); return strings.Contains(text, "\npaas_servers ") })
		has := func(text string) (agents, clusters bool) {
			return strings.Contains(text, "\npaas_node_cpus{"), strings.Contains(text, "\npaas_servers ")
		}
		for query, want := range map[string][2]bool{"": {true, true}, "?node=self": {false, true},
			"?node=" + string(agent.ID): {true, false}} {
			status, text := ask(query)
			if agents, clusters := has(text); status != http.StatusOK || agents != want[0] || clusters != want[1] {
				t.Errorf("%q: %d, an agent's %v, the cluster's %v, want %v\n%s", query, status, agents, clusters, want, text)
			}
		}
		if status, text := ask("?node=nowhere"); status != http.StatusNotFound || !strings.Contains(text, "nowhere") {
			t.Errorf("a host that is not there: %d %s", status, text)
		}
	})
}
