//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// clusterScrapes scrapes every host as Prometheus does, and checks that each series appears once. Hosts without a
// server serve no other route.
func clusterScrapes(f *fleet) {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(f.ca))
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext:     func(ctx context.Context, _, addr string) (net.Conn, error) { return f.bed.dial(ctx, "0", addr) },
		TLSClientConfig: &tls.Config{RootCAs: pool, ServerName: "metrics.paas"}}}
	get := func(m *member, path, token string) (int, string) {
		req, err := http.NewRequest(http.MethodGet, "https://"+m.addr+":7443"+path, nil)
		if err != nil {
			f.t.Fatal(err)
		}
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		res, err := client.Do(req)
		if err != nil {
			return 0, err.Error()
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		if err != nil {
			return 0, err.Error()
		}
		return res.StatusCode, string(text)
	}
	f.await("each host gives its own measurements", 30*time.Second, func() string {
		all := "\n"
		for _, m := range f.members {
			status, text := get(m, "/metrics?node=self", f.token)
			if status != http.StatusOK || strings.Count(text, "\npaas_node_cpus{") != 1 ||
				!strings.Contains(text, `node="`+m.name+`"`) {
				return fmt.Sprintf("%s: %d %.300s", m.name, status, text)
			}
			all += text
		}
		if n := strings.Count(all, "\npaas_servers "); n != 1 {
			return fmt.Sprintf("the number of servers is told %d times", n)
		}
		return ""
	})
	for path, want := range map[string]int{"/metrics": 401, "/": 404, "/v1/apps": 404, "/healthz": 404} {
		if status, text := get(f.agents()[0], path, ""); status != want {
			f.t.Errorf("a stranger asks an agent for %s: %d %s, want %d", path, status, text, want)
		}
	}
}
