//go:build e2e

package e2e

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestHTTP3 opens an app in Chromium over HTTP/2 and over HTTP/3, and sends data in both directions.
func TestHTTP3(t *testing.T) {
	t.Parallel()
	h := placeHost(t)
	t.Cleanup(h.purge)
	h.flags = []string{"--build-network", "host", "--http3"}
	h.start()
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "quick")
	h.push(dir)
	onlyDocumented(t, h)
	address := "quick.localhost" + h.httpsAddr[strings.LastIndex(h.httpsAddr, ":"):]
	known := chromedp.Flag("ignore-certificate-errors-spki-list", keyOf(t, h.httpsAddr, "quick.localhost"))
	for protocol, flag := range map[string]chromedp.ExecAllocatorOption{
		"h2": chromedp.Flag("disable-quic", true),
		"h3": chromedp.Flag("origin-to-force-quic-on", address), // unforced, Chromium uses QUIC only with a public CA's certificate
	} {
		t.Run(protocol, func(t *testing.T) {
			b := newTab(t, known, flag)
			b.do(20*time.Second, chromedp.Navigate("https://"+address+"/"))
			b.shows("version=v1", 10*time.Second)
			for what, script := range map[string]string{
				protocol: `performance.getEntriesByType("navigation")[0].nextHopProtocol`,
				"1000000 " + protocol: `fetch("/echo", {method: "POST", body: "x".repeat(1e6)}).then(r => r.text()).then(text =>
					text.length + " " + performance.getEntriesByType("resource").at(-1).nextHopProtocol)`,
			} {
				got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](script, chromedp.EvalAwaitPromise))
				if err != nil || got != what {
					t.Errorf("%s: %q, %v, want %q", script, got, err, what)
				}
			}
		})
	}
}

// keyOf returns the fingerprint of a host's certificate key in Chromium's format.
func keyOf(t *testing.T, addr, name string) string {
	t.Helper()
	c, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, ServerName: name}) // only reads the key that Chromium is to trust
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	sum := sha256.Sum256(c.ConnectionState().PeerCertificates[0].RawSubjectPublicKeyInfo)
	return base64.StdEncoding.EncodeToString(sum[:])
}
