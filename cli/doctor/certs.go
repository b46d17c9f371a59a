package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/cli/apps"
	"paas/cli/display"
	"paas/cli/routing"
	"paas/identity"
)

// Who renews which certificate, by itself and long before its end.
const (
	renewsNode = "restart the server to renew it: sudo systemctl restart paas (or: paas down && paas up)"
	renewsEdge = "find out why renewal fails: sudo journalctl -u paas -g certificate"

	renewsACME = renewsEdge + "\nports 80 and 443 must be publicly reachable, and the domain must point to this cluster"
)

// judgeCertificates names those that are not, or not for long, to be trusted.
func judgeCertificates(all []routing.CertFacts, now time.Time) []display.Finding {
	var out []display.Finding
	var first time.Time
	for _, c := range all {
		if f := routing.CheckCertificate(c, now); f.State != "ok" {
			out = append(out, f)
		}
		if first.IsZero() || c.NotAfter.Before(first) {
			first = c.NotAfter
		}
	}
	if out == nil && len(all) > 0 {
		out = append(out, display.Fine("certificates", "certificates checked: %d; all valid until at least %s", len(all),
			first.Format(time.DateOnly)))
	}
	return out
}

// certificateOf is what a parsed certificate says.
func certificateOf(of, do string, c *x509.Certificate) routing.CertFacts {
	f := routing.CertFacts{Of: of, Do: do, NotBefore: c.NotBefore, NotAfter: c.NotAfter}
	if identity.RoleIn(c) == identity.RoleAgent { // it is backdated, but renewed like a server's
		f.NotBefore = c.NotAfter.Add(-identity.NodeLife - identity.NodeSkew)
	}
	return f
}

// readNodeCertificate reads the certificate of the server whose state lies in
// dir. One that is not there, or not for us to read, is nothing to judge.
func readNodeCertificate(dir string) []routing.CertFacts {
	path := filepath.Join(dir, "node", "node.pem")
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if block, _ := pem.Decode(data); err == nil && block != nil {
		var c *x509.Certificate
		if c, err = x509.ParseCertificate(block.Bytes); err == nil {
			return []routing.CertFacts{certificateOf("this node", renewsNode, c)}
		}
	} else if err == nil {
		err = errors.New("not a valid certificate")
	}
	return []routing.CertFacts{{Of: "this node (" + path + ")", Err: err,
		Do: "restore the file from a copy, or reinstall the node from a backup: paas backup restore --help"}}
}

// serverShown is what a server shows to everybody, before anybody trusts it.
type serverShown struct {
	cert  routing.CertFacts
	clock time.Time
	took  time.Duration
}

// probeTimeout is for one handshake. The first one for a host may have to wait for
// its certificate.
const probeTimeout = 5 * time.Second

// probeServer asks the server at url for nothing but its certificate and the time.
// Who it is does not matter: a certificate that is not good any more is what is
// looked for, and nothing is sent.
func probeServer(ctx context.Context, url string) (*serverShown, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(url, "/")+"/healthz", nil)
	if err != nil {
		return nil, err
	}
	c := &http.Client{Transport: &http.Transport{DialContext: apps.DialLocal, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}}} //see above
	began := time.Now()
	res, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	_ = res.Body.Close() // two letters
	out := &serverShown{took: time.Since(began)}
	if out.clock, err = http.ParseTime(res.Header.Get("Date")); err != nil {
		return nil, err
	}
	if res.TLS == nil {
		return nil, errors.New("the server does not use TLS")
	}
	out.cert = certificateOf("the API at "+req.URL.Host, renewsNode, res.TLS.PeerCertificates[0])
	return out, nil
}

// probeHosts asks the routers for the certificates of hosts, all at once. Routers
// that cannot be reached from here are passed over.
func probeHosts(ctx context.Context, hosts []servedHost, port int) []routing.CertFacts {
	found := make([]*routing.CertFacts, len(hosts))
	var wg sync.WaitGroup
	for i, h := range hosts {
		wg.Go(func() { found[i] = probeHost(ctx, h, port) })
	}
	wg.Wait()
	var out []routing.CertFacts
	for _, f := range found {
		if f != nil {
			out = append(out, *f)
		}
	}
	return out
}

func probeHost(ctx context.Context, h servedHost, port int) *routing.CertFacts {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	do := renewsEdge
	switch h.tls {
	case "acme":
		do = renewsACME
	case "uploaded":
		do = routing.RenewsUploaded
	}
	for _, r := range h.routers {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(r.String(), strconv.Itoa(port)))
		if err != nil {
			continue
		}
		// As above: nothing is sent.
		hello := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, ServerName: string(h.Hostname), MinVersion: tls.VersionTLS12}) //see above
		err = hello.HandshakeContext(ctx)
		_ = conn.Close() // everything was said
		if err != nil {
			return &routing.CertFacts{Of: string(h.Hostname), Err: err, Do: do}
		}
		f := certificateOf(string(h.Hostname), do, hello.ConnectionState().PeerCertificates[0])
		return &f
	}
	return nil
}
