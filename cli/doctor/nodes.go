package doctor

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/cli/display"
	"paas/cli/reach"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/hostnet"
	"paas/cluster/setting"
)

const maxParallelNodes = 16

// checkNodes has every node that is up test its host, and requests a page through the public addresses.
func checkNodes(ctx context.Context, c *api.Client, s *api.ClusterStatus) (out []display.Finding) {
	site := reach.Site{Cluster: s.ID, Domain: s.Domain, Ports: s.Ports()}
	if dashboard := dashboardSite(ctx, c, site); !dashboard.Domain.Private() {
		out = append(out, dashboard.CheckDomain(ctx))
	}
	if who, err := c.Whoami(ctx); err == nil && !who.May(cluster.RoleOperator, "") {
		return append(out, display.Fine("hosts", "the nodes were not tested, because that needs the operator role"))
	}
	nodes, err := c.Nodes(ctx)
	if err != nil {
		return append(out, display.Broken("hosts", err))
	}
	found := make([][]display.Finding, len(nodes))
	var g errgroup.Group
	g.SetLimit(maxParallelNodes)
	for i, n := range nodes {
		if n.State == cluster.NodeUp { // the others have a finding already
			g.Go(func() error {
				found[i] = slices.Concat(checkNode(ctx, c, &n.Node), checkRouter(ctx, site, &n.Node), checkCapacity(&n))
				return nil
			})
		}
	}
	_ = g.Wait() // the errors are findings
	return append(out, slices.Concat(found...)...)
}

// checkEntry reports the problems of the floating address or the DNS records. The production checklist has the rest.
func checkEntry(e *api.Entry) (out []display.Finding) {
	const hint = "see: paas help failover-address"
	if e == nil {
		return nil
	}
	if e.Kind == api.EntryFloating && e.Holder == "" {
		out = append(out, display.Broken("failover address", cluster.Errorf(cluster.KindUnavailable, "failover_address", "%s", e.Text).WithHint(hint)))
	}
	for _, problem := range e.Problems {
		out = append(out, display.Warning("failover address", hint, "%s", problem))
	}
	return out
}

// checkCapacity warns of a node that has shrunk, or whose replicas have grown.
func checkCapacity(n *api.NodeInfo) []display.Finding {
	if n.ReservedBytes <= n.MemoryBytes {
		return nil
	}
	return []display.Finding{display.Warning("memory", "add memory, or compare an app's reservation with its use: paas ps suggest -a APP",
		"node %s has %s for apps, but its replicas reserve or use %s; no new replica fits, and each deployment has downtime",
		n.Name, format.Bytes(n.MemoryBytes), format.Bytes(n.ReservedBytes))}
}

// dashboardSite returns the site with the name of the setting public-url, if routers serve that.
func dashboardSite(ctx context.Context, c *api.Client, site reach.Site) reach.Site {
	all, _ := c.Settings(ctx) // the user may not read them, or the server has none
	for _, s := range all {
		host := (&cluster.Settings{PublicURL: s.Value}).PublicHost()
		if s.Name == setting.PublicURL && host != "" && site.Ports.SecureURL(host) == s.Value {
			site.Domain = host
		}
	}
	return site
}

func checkNode(ctx context.Context, c *api.Client, n *cluster.Node) []display.Finding {
	result, err := c.CheckNode(ctx, string(n.ID))
	if cluster.KindOf(err) == cluster.KindNotFound {
		return []display.Finding{display.Warning("hosts", "upgrade the cluster: paas cluster upgrade",
			"node %s was not tested, because the server's version cannot do that", n.Name)}
	}
	if err != nil {
		untested := display.Broken("hosts", err)
		untested.State = mesh.CheckWarning
		return []display.Finding{untested}
	}
	return summarizeNode(n.Name, result.Checks)
}

// checkRouter requests a page from a router with a public address. DNS would select only one of several routers.
func checkRouter(ctx context.Context, site reach.Site, n *cluster.Node) (out []display.Finding) {
	at, err := netip.ParseAddrPort(n.Address)
	if err != nil || !n.Router || !hostnet.IsPublic(at.Addr()) || site.Domain.Private() {
		return nil
	}
	failures := site.Failures(ctx, at.Addr().String())
	for _, port := range slices.Sorted(maps.Keys(failures)) {
		out = append(out, display.Warning("public address",
			"unless visitors come through a proxy or tunnel, open TCP port "+port+" in your provider's firewall and on the host",
			"node %s: its router does not respond at port %s of %s: %v", n.Name, port, at.Addr(), failures[port]))
	}
	return out
}

// checkLocalNode tests the node that runs in dir, if any. It needs no login and no quorum.
func checkLocalNode(ctx context.Context, dir string) []display.Finding {
	n, err := service.AskConsole(ctx, dir, service.ConsoleQuery{Check: true})
	switch {
	case err == nil:
		return summarizeNode(n.Name, n.Checks)
	case errors.Is(err, os.ErrPermission), service.Installed() && os.Geteuid() != 0:
		return []display.Finding{display.Warning("hosts", "test them as root: sudo paas doctor",
			"containers and links on this host were not tested")}
	}
	return nil
}

// summarizeNode returns one finding for all tests that passed, and one for each of the others.
func summarizeNode(name string, checks []mesh.HostCheck) (out []display.Finding) {
	var passed []string
	for _, c := range checks {
		if c.State == mesh.CheckPassed {
			passed = append(passed, c.Text)
			continue
		}
		c.Text = "node " + name + ": " + c.Text
		out = append(out, display.Finding{Check: c.Check, State: c.State, Text: c.Text, Hint: c.Hint})
	}
	if passed == nil {
		return out
	}
	return slices.Insert(out, 0, display.Fine("hosts", "node %s: %s", name, strings.Join(passed, ", ")))
}
