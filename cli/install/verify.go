package install

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/reach"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/hostnet"
	"paas/internal/wait"
)

// routeTime is how long a router that has just started may take to receive its routes and a certificate.
const routeTime = 5 * time.Second

// verification tests a node that is installed and running.
type verification struct {
	in      *command.Invocation
	request *service.Request
	result  *service.Result

	findings    []display.Finding
	domainWorks bool // a request to the base domain has reached the cluster
}

// run prints the results. It returns the first failure, and prints any others.
func (v *verification) run(ctx context.Context) (failure *cluster.Error) {
	fail := func(check string, e *cluster.Error) {
		if failure != nil {
			v.report(display.Broken(check, e))
		}
		failure = cmp.Or(failure, e)
	}
	for _, c := range v.result.Node.Checks {
		if c.State == mesh.CheckFailed {
			fail(c.Check, hostError(c))
		} else {
			v.report(display.Finding{Check: c.Check, State: c.State, Text: c.Text, Hint: c.Hint})
		}
	}
	if !v.request.Checks(service.CheckPorts) {
		return failure
	}
	e := v.checkPorts(ctx)
	switch site, public := v.site(); {
	case e != nil && v.needsOpenPorts():
		fail("ports", e)
	case e != nil && !v.fromOutside():
		v.report(display.Warning("ports", "if the host's address has changed: paas install --advertise IP\n"+
			"behind NAT that can be normal; test it from your own machine: paas doctor",
			"this host cannot reach its router at %s", v.address()))
	case e != nil:
		v.report(display.Warning("ports", e.Hint, "%s: %s", e.Message, e.Reason))
	case public && v.request.Join == "" && v.request.Checks(service.CheckDNS) && !site.Domain.Private():
		found := site.CheckDomain(ctx)
		v.domainWorks = found.State == mesh.CheckPassed
		v.report(found)
	}
	return failure
}

func hostError(c mesh.HostCheck) *cluster.Error {
	message := cmp.Or(c.Problem, c.Text)
	e := cluster.Conflict("firewall", "%s", message)
	if c.Check == "containers" {
		e = cluster.Conflict("docker", "%s", message)
	}
	return e.Because("%s", c.Reason).WithHint(c.Hint)
}

func (v *verification) report(f display.Finding) {
	v.findings = append(v.findings, f)
	if f.State == mesh.CheckPassed {
		v.in.Out.Notef("  %s %s\n", v.in.Out.ErrStyle.Mark(display.Good), f.Text)
		return
	}
	v.in.Out.Warnf("%s", f.Text)
	v.in.Out.Notef("    %s\n", strings.ReplaceAll(f.Hint, "\n", "\n    "))
}

// fromOutside reports whether this program runs on another machine than the node.
func (v *verification) fromOutside() bool { return v.in.Arg(0) != "" }

// needsOpenPorts reports whether the user is setting up a cluster from outside. The ports of a node that joins or is
// reconfigured may be closed on purpose.
func (v *verification) needsOpenPorts() bool {
	return v.fromOutside() && v.request.PublicName != "" && (v.result.Node.Token != "" || len(v.request.Filtered) > 0)
}

// address returns the name or IP address at which this machine should reach the node.
func (v *verification) address() string {
	own, _ := netip.ParseAddrPort(v.result.Node.Address) // agents have none, and no site either
	r, domain := v.request, v.result.Node.Domain
	verified := r.Values("domain") != nil && r.Checks(service.CheckDNS) && !cluster.Hostname(domain).Private()
	if v.fromOutside() && verified && !hostnet.IsPublic(own.Addr()) { // through a jump host, only DNS knows the public address
		return cmp.Or(r.PublicName, domain)
	}
	return cmp.Or(r.PublicName, own.Addr().String())
}

// site returns false for an agent, an older version, and a router behind a tunnel.
func (v *verification) site() (_ reach.Site, public bool) {
	n := v.result.Node
	plain, errPlain := netip.ParseAddrPort(n.HTTP)
	secure, errSecure := netip.ParseAddrPort(n.HTTPS)
	site := reach.Site{Cluster: n.Cluster, Domain: cluster.Hostname(n.Domain),
		Ports: cluster.WebPorts{HTTP: int(plain.Port()), HTTPS: int(secure.Port())}}
	return site, errPlain == nil && errSecure == nil && !service.OnLoopback(n.HTTP) && !service.OnLoopback(n.HTTPS)
}

// checkPorts connects to the ports that were closed before the installation, and requests a page from the router.
func (v *verification) checkPorts(ctx context.Context) *cluster.Error {
	address := v.address()
	closed := filteredPorts(ctx, address, slices.Collect(maps.Keys(v.request.Filtered)))
	site, public := v.site()
	if public {
		for port, err := range awaitPages(ctx, site, address) {
			if errors.Is(err, reach.ErrOtherServer) {
				return cluster.Conflict("port", "TCP port %s of %s does not reach paas", port, address).Because("%v", err).
					WithHint("forward the port to this host, or name the right address: --public-address IP\n" +
						"if that is on purpose, add: --skip-check ports")
			}
			closed[port] = err.Error()
		}
	}
	if v.needsOpenPorts() {
		v.checkAPIPort(ctx, closed)
	}
	if len(closed) > 0 {
		return service.ClosedPorts(address, closed, v.result.Firewall)
	}
	if public && v.fromOutside() {
		v.report(display.Fine("ports", "the router responds at %s, over HTTP and HTTPS", address))
	} else if public {
		v.report(display.Fine("ports", "the router responds at %s; to test it from outside, run paas doctor there", address))
	}
	return nil
}

// checkAPIPort adds the API's port to closed unless it accepts a connection. Before the installation, a firewall that
// refuses connections looks like a port without a listener.
func (v *verification) checkAPIPort(ctx context.Context, closed map[string]string) {
	_, port, _ := net.SplitHostPort(v.result.Node.Address) // made by the server
	conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", net.JoinHostPort(v.address(), port))
	if err != nil {
		closed[port] = rest.RootCause(err).Error()
		return
	}
	_ = conn.Close() // nothing was sent
}

func awaitPages(ctx context.Context, site reach.Site, address string) map[string]error {
	for began := time.Now(); ; {
		failures := site.Failures(ctx, address)
		if len(failures) == 0 || time.Since(began) > routeTime || wait.Sleep(ctx, routeTime/10) != nil {
			return failures
		}
	}
}
