package cluster

import (
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// WebPorts are the ports on which a cluster's routers serve browsers. Zero means the default port.
type WebPorts struct {
	HTTP, HTTPS int
	// PlainLoopback is set if routers also serve private names without TLS on their own hosts.
	PlainLoopback bool
}

// URL returns a URL for host that opens without a browser warning, where possible. Browsers trust plain HTTP on their
// own host, but not the certificate of a private name.
func (p WebPorts) URL(host Hostname) string {
	if p.PlainLoopback && host.Private() {
		return webURL("http://", host, p.HTTP, 80)
	}
	return p.SecureURL(host)
}

// SecureURL returns the HTTPS URL of host.
func (p WebPorts) SecureURL(host Hostname) string { return webURL("https://", host, p.HTTPS, 443) }

func webURL(scheme string, host Hostname, port, usual int) string {
	if port == 0 || port == usual {
		return scheme + string(host)
	}
	return scheme + string(host) + ":" + strconv.Itoa(port)
}

// Edition distinguishes r from all other releases of its app and of earlier apps with the same name. It is 0 if
// unknown. Routers use it in cache keys.
func (r *Release) Edition() int64 {
	if r.CreatedAt.IsZero() {
		return 0
	}
	return r.CreatedAt.UnixNano()
}

// edition returns the Edition of a's current release, or 0 if there is none.
func (s *State) edition(a *App) int64 {
	if a == nil || a.Current == 0 {
		return 0
	}
	if r, ok := s.releases.get(releaseKey(a.Name, a.Current)); ok {
		return r.Edition()
	}
	return 0
}

// Static reports whether the web process is the file server for static sites. The builder sets ReservedBytes only for
// static sites, so this also works for releases that earlier versions stored.
func (r *Release) Static() bool {
	web := r.Processes[ProcessWeb]
	return web.ReservedBytes > 0 && len(web.Command) == 0
}

// static reports whether a's current release and the releases of all its upstreams are static sites.
func (s *State) static(a *App, upstreams []Upstream) bool {
	is := func(v ReleaseVersion) bool {
		r, ok := s.releases.get(releaseKey(a.Name, v))
		return ok && r.Static()
	}
	if a == nil || !is(a.Current) {
		return false
	}
	for _, u := range upstreams {
		if x, err := s.Allocation(u.Allocation); err != nil || x.Release != a.Current && !is(x.Release) {
			return false
		}
	}
	return true
}

// Maintenance records that an app is in maintenance mode: visitors get a static page instead.
type Maintenance struct {
	Since time.Time `json:"since"`
	By    string    `json:"by"`
	// Page is the app's custom HTML page. If empty, routers serve their default page.
	Page string `json:"-" cbor:"page,omitempty"`
	// Own is set if there is a custom Page.
	Own bool `json:"own_page,omitempty"`
}

// MaxPageBytes limits a custom page. Every router keeps the page in memory and receives it with each route update.
const MaxPageBytes = 64 << 10

// ValidatePage checks that text is HTML in UTF-8, and at most MaxPageBytes long.
func ValidatePage(text string) error {
	e := Invalid("page", "the page is not valid")
	switch {
	case len(text) > MaxPageBytes:
		return e.Because("it has %d bytes; the limit is %d", len(text), MaxPageBytes).
			WithHint("host images elsewhere, and keep the CSS short")
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return e.Because("it is not UTF-8 text").WithHint("use an HTML file")
	case !strings.Contains(text, "<"):
		return e.Because("it is not HTML").WithHint("start it with: <!doctype html>")
	}
	return nil
}
