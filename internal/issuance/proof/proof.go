package proof

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strings"

	"paas/cluster"
)

const (
	// ChallengePath is the path prefix of ACME challenges. Proxies and CDNs let it through, so probes use it too.
	ChallengePath = "/.well-known/acme-challenge/"
	probePath     = ChallengePath + "paas-"
	nonceLen      = 26
)

// New returns a path to request at host, and the body with which only a router of the cluster responds.
func New(id cluster.ClusterID, host string) (path, body string) {
	nonce := rand.Text()
	return probePath + nonce, response(id, host, nonce)
}

// Serve responds to a request for a path from [New], and reports whether req was one.
func Serve(w http.ResponseWriter, req *http.Request, id cluster.ClusterID, host string) bool {
	nonce, ok := strings.CutPrefix(req.URL.Path, probePath)
	if !ok || len(nonce) != nonceLen || id == "" {
		return false
	}
	w.Header().Set("Content-Type", "text/plain")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, response(id, host, nonce)) // the client retries
	return true
}

// response depends on the cluster's ID, without revealing it.
func response(id cluster.ClusterID, host, nonce string) string {
	sum := sha256.Sum256([]byte("paas leads here\n" + string(id) + "\n" + host + "\n" + nonce))
	return hex.EncodeToString(sum[:])
}
