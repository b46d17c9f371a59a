package router

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/summerwind/h2spec/config"
	"github.com/summerwind/h2spec/generic"
	"github.com/summerwind/h2spec/hpack"
	"github.com/summerwind/h2spec/http2"
	"github.com/summerwind/h2spec/spec"

	"paas/router/certs/certstest"
)

// TestHTTP2Conformance runs h2spec, which covers HTTP/2 and HPACK section by section.
func TestHTTP2Conformance(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body)
		_, _ = io.WriteString(w, "hello")
	})))))
	get(t, r.client(t), "https://localhost/") // its certificate is there
	_, port, _ := net.SplitHostPort(r.HTTPSAddr().String())
	n, _ := strconv.Atoi(port)
	c := &config.Config{Host: "localhost", Port: n, Path: "/", Timeout: 20 * time.Second, MaxHeaderLen: 4000, TLS: true,
		Insecure: true, Strict: true}
	passed := 0
	for _, group := range []*spec.TestGroup{generic.Spec(), http2.Spec(), hpack.Spec()} {
		group.Test(c)
		passed += group.PassedCount
		tellFailures(t, group)
	}
	if passed < 140 {
		t.Errorf("%d cases passed", passed)
	}
}

func tellFailures(t *testing.T, group *spec.TestGroup) {
	for _, c := range group.Tests {
		if c.Result != nil && c.Result.Failed {
			t.Errorf("%s %s: %v", group.ID(), c.Desc, c.Result.Error)
		}
	}
	for _, below := range group.Groups {
		tellFailures(t, below)
	}
}
