package server

import (
	"crypto/tls"
	"testing"
)

// A router's connection always uses TLS, even if the browser's does not. If net/http saw it, browsers on
// http://localhost would get cookies and URLs for https.
func TestRoutersConnectionsShowNoTLS(t *testing.T) {
	if _, shows := any(routerConn{}).(interface{ ConnectionState() tls.ConnectionState }); shows {
		t.Error("net/http takes a router's connection for a browser's with TLS")
	}
}
