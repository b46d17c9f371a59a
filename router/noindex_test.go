package router

import (
	"net/http"
	"testing"

	"paas/router/certs/certstest"
)

func TestNoIndexMarksOnlyItsRoute(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	up := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=60, immutable")
		_, _ = w.Write([]byte("page"))
	}))
	hidden := routeTo("a.localhost", up)
	hidden.NoIndex = true
	r.SetTable(tableOf(1, hidden, routeTo("b.localhost", up)))
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		for host, want := range map[string]string{"a.localhost": "noindex", "b.localhost": ""} {
			for range 2 { // the second response is from the cache
				resp := getResponse(t, c, "https://"+host)
				readAll(t, resp)
				if resp.Header.Get("X-Robots-Tag") != want {
					t.Errorf("%s, %s: headers %v", name, host, resp.Header)
				}
			}
		}
	}
}
