package cluster

import (
	"strings"
	"time"
)

// Domain routes one host name to an app, in addition to NAME.DOMAIN.
type Domain struct {
	Host      Hostname  `json:"host"`
	App       AppName   `json:"app"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// Redirect is another host name of the app to which requests are redirected; "" routes them to the app.
	Redirect Hostname `json:"redirect,omitempty"`
	// Port is the port of the web process that gets the requests; 0 means Process.Port.
	Port int `json:"port,omitempty"`
}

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
