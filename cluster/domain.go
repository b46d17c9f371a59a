package cluster

import (
	"strings"
	"time"
)

// Domain routes one host name, or one path of it, to an app, in addition to NAME.DOMAIN.
type Domain struct {
	Host      Hostname  `json:"host"`
	App       AppName   `json:"app"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// Redirect is another host name of the app to which requests are redirected; "" routes them to the app.
	Redirect Hostname `json:"redirect,omitempty"`
	// Port is the port of the web process that gets the requests; 0 means Process.Port.
	Port int `json:"port,omitempty"`
	// Path limits the domain to the requests at or below a prefix such as "/api". The longest prefix of a host wins.
	Path string `json:"path,omitempty"`
	// Strip removes Path from requests.
	Strip bool `json:"strip,omitempty"`
	// RedirectURL redirects the requests for Path. The rest of their path and their query are appended to it.
	RedirectURL string `json:"redirect_url,omitempty"`
}

// HostPath identifies d, as in "shop.example.com" or "shop.example.com/api".
func (d Domain) HostPath() string { return string(d.Host) + d.Path }

// RedirectTarget returns Redirect or RedirectURL, or "" if the app gets the requests.
func (d Domain) RedirectTarget() string { return string(d.Redirect) + d.RedirectURL }

// Private reports whether no public certificate authority would sign h:
// localhost, single labels, and the reserved or private suffixes of RFC 6761,
// RFC 8375 and common use.
func (h Hostname) Private() bool {
	s := "." + string(h)
	for _, suffix := range []string{".localhost", ".local", ".internal", ".test", ".lan", ".home.arpa", ".example", ".invalid"} {
		if strings.HasSuffix(s, suffix) {
			return true
		}
	}
	return !strings.Contains(string(h), ".")
}
