package cluster

import "strconv"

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
