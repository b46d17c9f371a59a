package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"paas/agent/hostfirewall"
	"paas/cluster"
	"paas/cluster/hostnet"
)

// Free disk space that an installation needs, in bytes.
const (
	minDataBytes   = 1 << 30
	minBinaryBytes = 256 << 20
)

// checkIdentity refuses to give a node another role, cluster or domain.
func (in *installation) checkIdentity() error {
	r := in.request
	if in.node == nil {
		return nil
	}
	refused := cluster.Conflict("joined", "this host is already a paas %s", in.node.Role).
		WithHint("keep it by leaving out the flag, or delete its apps and state first: paas uninstall --purge")
	switch domain := r.Values("domain"); {
	case r.Cluster != "" && r.Cluster != in.node.AuthorityFingerprint():
		return refused.Because("--join names another cluster than the one in %s", in.old.dataDir())
	case r.Join != "" && r.Join != in.node.Role.String():
		return refused.Because("--join cannot change its role to %s", r.Join)
	case domain != nil && in.old.get("domain") != "" && domain[0] != in.old.get("domain"):
		return refused.Because("--domain applies only to a new cluster").
			WithHint("change the base domain: paas settings set domain=DOMAIN")
	}
	return nil
}

// checkDisk refuses a host that is almost full.
func (in *installation) checkDisk() error {
	needs := map[string]int64{}
	if in.node == nil {
		needs[in.next.dataDir()] = minDataBytes
	}
	if in.copiesBinary {
		needs[BinaryPath] = minBinaryBytes
	}
	for _, path := range slices.Sorted(maps.Keys(needs)) {
		if free, err := in.FreeBytes(in.path(path)); err == nil && free < needs[path] && in.request.Checks(CheckDisk) {
			return cluster.Conflict("disk", "the disk of %s is too full", path).
				Because("%d MiB are free, and paas needs %d MiB", free>>20, needs[path]>>20).
				WithHint("free some space or enlarge the disk, then run this command again")
		}
	}
	return nil
}

// newPorts returns the listen addresses whose ports the running service does not have.
func (in *installation) newPorts() []Flag {
	return slices.DeleteFunc(in.next.addresses(), func(f Flag) bool {
		return in.active && slices.ContainsFunc(in.old.addresses(), func(old Flag) bool { return port(old.Value) == port(f.Value) })
	})
}

// checkPorts refuses ports that another program has.
func (in *installation) checkPorts() error {
	for _, f := range in.newPorts() {
		address := f.Value
		if strings.HasPrefix(address, ":") {
			address = "0.0.0.0" + address
		}
		if _, err := cluster.ParseAddress(f.Name, address); err != nil {
			return err
		}
		if e, ok := errors.AsType[*cluster.Error](in.CheckPort(f.Name, address)); ok {
			return e.WithHint("stop that program, or use another port: --set " + f.Name + "=:PORT")
		}
	}
	return nil
}

// checkReachable refuses ports that the client cannot reach, unless the installation will open them.
func (in *installation) checkReachable(ctx context.Context, firewall []step) error {
	closed := maps.Clone(in.request.Filtered)
	maps.DeleteFunc(closed, func(port, _ string) bool {
		return slices.ContainsFunc(firewall, func(s step) bool { return strings.Contains(s.text, " "+port+"/tcp") })
	})
	if len(closed) == 0 {
		return nil
	}
	return ClosedPorts(in.request.PublicName, closed, in.Firewall(ctx))
}

// ClosedPorts returns the error for the ports of host that the client cannot reach. closed has the reason for each, and
// must not be empty.
func ClosedPorts(host string, closed map[string]string, firewall hostfirewall.Firewall) *cluster.Error {
	ports := slices.SortedFunc(maps.Keys(closed), cluster.CompareNames)
	subject, verb := "TCP port "+ports[0], "is"
	if len(ports) > 1 {
		subject, verb = "TCP ports "+strings.Join(ports, ", "), "are"
	}
	hint := "open " + subject + " in your provider's firewall or security group; behind a NAT router, set up port forwarding"
	if firewall.Tool != "" {
		hint = firewall.Advice(ports...) + "\nif your provider has a firewall or security group, open " + subject + " there too"
	}
	return cluster.Conflict("port", "%s of %s %s closed", subject, host, verb).
		Because("a firewall blocks connections from this machine: %s", closed[ports[0]]).
		WithHint(hint + "\nto keep a port closed on purpose, add: --skip-check ports")
}

// checkSnap refuses a new node on a host with Docker's snap, before a second Docker is installed next to it.
func (in *installation) checkSnap() error {
	installed := in.exists("/snap/docker/current") || in.exists("/var/snap/docker/current") // not every host has /snap
	if in.node != nil || !installed || !in.request.Checks(CheckContainers) {
		return nil
	}
	return cluster.Conflict("docker", "Docker is installed as a snap").
		Because("the snap refuses to start containers with the option no-new-privileges, which every replica has").
		WithHint("remove it, which deletes its containers and volumes: sudo snap remove docker\n" +
			"then run this command again; it installs Docker from the distribution")
}

// checkDNS refuses a new cluster's domain unless its wildcard record points to this host.
func (in *installation) checkDNS(ctx context.Context) error {
	domain := in.request.Values("domain")
	if in.node != nil || domain == nil || cluster.Hostname(domain[0]).Private() || !in.request.Checks(CheckDNS) {
		return nil
	}
	advertised, _ := netip.ParseAddr(in.next.get("advertise")) // validated by CheckFlags
	own := append(slices.Clone(in.request.PublicIPs), advertised)
	wildcard := "*." + domain[0]
	target := own[0].String()
	if !hostnet.IsPublic(own[0]) {
		target += ", or behind NAT to the host's public address"
	}
	refused := cluster.Conflict("dns", "%s does not point to this host", wildcard).
		WithHint(fmt.Sprintf("add DNS records for %s and %s that point to %s\n"+
			"to do that later, or behind a load balancer or CDN, add: --skip-check dns", wildcard, domain[0], target))
	found, err := in.Lookup(ctx, "paas-dns-check."+domain[0])
	if err != nil || len(found) == 0 {
		return refused.Because("it has no A or AAAA record")
	}
	if slices.ContainsFunc(found, func(a netip.Addr) bool { return slices.Contains(own, a.Unmap()) }) {
		return nil
	}
	if !slices.ContainsFunc(own, hostnet.IsPublic) && slices.ContainsFunc(found, hostnet.IsPublic) {
		in.Warnf("%s points to %s; make sure that this is the public address of this host", wildcard, found[0].Unmap())
		return nil
	}
	return refused.Because("it points to %s", found[0].Unmap())
}

// checkDowngrade refuses a binary that may be unable to read the node's state.
func (in *installation) checkDowngrade() error {
	if in.node == nil || in.previous.FeatureLevel <= in.Self.FeatureLevel {
		return nil
	}
	return cluster.Conflict("install", "cannot replace paas %s with %s", in.previous.Version, cmp.Or(in.Self.Version, "this version")).
		Because("an older version cannot read the state").WithHint("see: paas help upgrade")
}
