package reach

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"paas/api/rest"
	"paas/cli/display"
	"paas/cluster"
	"paas/internal/issuance/proof"
)

const requestTime = 10 * time.Second

// ErrOtherServer means that a web server responded which is no router of the cluster.
var ErrOtherServer = errors.New("another web server responds")

// Site is the base domain of a cluster.
type Site struct {
	Cluster cluster.ClusterID
	Domain  cluster.Hostname
	Ports   cluster.WebPorts
}

// Failures requests a page of the site from host, a name or an IP address, over HTTP and HTTPS. It returns the errors
// by port. Only a router of the cluster knows the page's content, and it needs no app.
func (s Site) Failures(ctx context.Context, host string) map[string]error {
	var mu sync.Mutex
	var requests sync.WaitGroup
	failures := map[string]error{}
	for scheme, port := range map[string]string{"http": strconv.Itoa(s.Ports.HTTP), "https": strconv.Itoa(s.Ports.HTTPS)} {
		requests.Go(func() {
			if err := s.request(ctx, scheme, net.JoinHostPort(host, port)); err != nil {
				mu.Lock()
				defer mu.Unlock()
				failures[port] = err
			}
		})
	}
	requests.Wait()
	return failures
}

// CheckDomain requests the page as a browser does, through DNS and any proxy. A failure is a warning, because this
// machine's DNS or network may differ from those of visitors.
func (s Site) CheckDomain(ctx context.Context) display.Finding {
	url, port := s.Ports.SecureURL(s.Domain), strconv.Itoa(s.Ports.HTTPS)
	err := s.request(ctx, "https", net.JoinHostPort(string(s.Domain), port))
	if err == nil {
		return display.Fine("public address", "%s reaches the cluster", url)
	}
	hint := "open TCP port " + port + " in your provider's firewall or security group, and on the host"
	if _, unresolved := errors.AsType[*net.DNSError](err); unresolved || errors.Is(err, ErrOtherServer) {
		hint = fmt.Sprintf("point the DNS record of %s to the cluster; the record for *.%[1]s does not cover it\n"+
			"or use another name in links: paas settings set public-url=https://HOST", s.Domain)
	}
	return display.Warning("public address", hint, "%s, the dashboard's address, does not reach the cluster from here: %v", url, err)
}

func (s Site) request(ctx context.Context, scheme, address string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	path, want := proof.New(s.Cluster, string(s.Domain))
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+address+path, nil)
	if err != nil {
		return err
	}
	req.Host = string(s.Domain)
	// The domain may have no certificate yet, and no secret is sent.
	transport := http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{ServerName: req.Host, InsecureSkipVerify: true}}
	resp, err := transport.RoundTrip(req)
	if unresolved, ok := errors.AsType[*net.DNSError](err); ok {
		return unresolved
	} else if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("the connection timed out")
	} else if err != nil {
		return rest.RootCause(err)
	}
	defer resp.Body.Close()
	if body, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10)); string(body) != want { // a partial response does not match
		return fmt.Errorf("%w, with status %d", ErrOtherServer, resp.StatusCode)
	}
	return nil
}
