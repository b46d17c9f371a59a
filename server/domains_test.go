package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

// Every name that cannot be added or removed comes with what works instead.
func TestHostNamesThatAreRefusedComeWithAWayOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		for host, c := range map[cluster.Hostname]struct {
			kind         cluster.Kind
			reason, hint string
		}{
			"blog.localhost": {cluster.KindConflict, "it is already the app's default domain", "see: paas domains -a blog"},
			"shop.localhost": {cluster.KindConflict, "names directly under localhost are reserved for the apps of the same name",
				"create an app with that name: paas apps create shop\nor use a subdomain: paas domains add www.shop.localhost -a blog"},
			"*.example.com": {cluster.KindConflict, "a wildcard domain requires an uploaded certificate that covers it",
				"upload one first: paas certs add cert.pem key.pem"},
		} {
			_, err := h.client.AddDomain(t.Context(), "blog", api.AddDomain{Host: host})
			if e := wantKind(t, err, c.kind, ""); e.Reason != c.reason || e.Hint != c.hint {
				t.Errorf("%s: %q, %q", host, e.Reason, e.Hint)
			}
		}
		if _, err := h.client.AddDomain(t.Context(), "blog", api.AddDomain{Host: "www.shop.localhost"}); err != nil {
			t.Errorf("the way out: %v", err)
		}
	})
}
