//go:build linux

package host

import (
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"paas/agent"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
)

// joinString is --join; nil without it.
func joinString(in *command.Invocation) (*identity.JoinString, error) {
	if in.String("join") == "" {
		return nil, nil
	}
	j, err := identity.ParseJoinString(in.String("join"))
	if err != nil {
		return nil, err
	}
	return &j, nil
}

// needsJoin reports whether the host with the data directory dir has to join with j. One
// that is in the cluster already stays who it is, so that a unit file may keep the
// flag; one that is in another is left as it is, with an error.
func needsJoin(in *command.Invocation, j *identity.JoinString, dir string, role identity.Role) (bool, error) {
	if j == nil {
		return false, nil
	}
	n, err := loadNode(dir)
	begun, settled := present(filepath.Join(dir, "join.key")), present(filepath.Join(dir, "cluster.cbor"))
	elsewhere := cluster.Conflict("joined", "cannot join the cluster").
		WithHint("specify an empty directory: --data DIR\nor omit the join token to start with the existing state")
	switch {
	case begun:
		return true, nil // it goes on where it was cut off
	case errors.Is(err, fs.ErrNotExist) && settled:
		return false, elsewhere.Because("%s contains the state of another cluster", dir)
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil:
		return false, err
	case n.AuthorityFingerprint() != j.Fingerprint:
		return false, elsewhere.Because("the state in %s belongs to another cluster", dir)
	case n.Role != role:
		return false, elsewhere.Because("the state in %s already belongs to this cluster, as %s", dir, n.Role).
			WithHint("start it in that role: paas " + n.Role.String() + " --data " + display.ShellWord(dir))
	case role == identity.RoleAgent && time.Now().After(n.NotAfter()): // a server renews its own certificate
		return false, cluster.Conflict("certificate_expired", "this node cannot rejoin with its old identity").
			Because("its certificate expired at %s, while it was offline", n.NotAfter().UTC().Format(time.RFC3339)).
			WithHint("rejoin with an empty directory (--data DIR), and remove the old node: paas nodes remove NODE")
	}
	in.Out.Notef("This host has already joined as node %s; the join token is no longer needed.\n"+
		"If the node was removed, empty its data directory to rejoin: %s\n", n.ID, format.OneLine(dir))
	return false, nil
}

// loadNode is who the host with the data directory dir is: fs.ErrNotExist if nobody yet.
func loadNode(dir string) (*identity.Node, error) {
	return identity.LoadNode(filepath.Join(dir, "node"))
}

// agentDir is where the host with the data directory dir keeps what is its agent's.
func agentDir(dir string) string { return filepath.Join(dir, "agent") }

// present reports whether something is at path.
func present(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// checkJoin refuses what would only be found out when the string is used up: that this
// host cannot work for the cluster of j, or that nobody would reach it at ip.
func checkJoin(j *identity.JoinString, ip netip.Addr) error {
	if err := checkReachable(ip); err != nil {
		return err
	}
	for _, c := range agent.Claims() {
		n, err := loadNode(c.Data)
		if c.Data == "" || err != nil || n.AuthorityFingerprint() != j.Fingerprint {
			continue // another cluster's, as far as one can see
		}
		return cluster.Conflict("cluster_claimed", "this host cannot join the cluster twice").
			Because("%s already runs here as node %s, and a host can be only one node of a cluster", holder(c), n.ID).
			WithHint("use the join token on another host; it is still valid\n" +
				"or, to replace this node, drain and remove it (paas nodes drain), and " + stopHolder(c))
	}
	return nil
}

// warnElsewhere warns of an address that no interface of this host has: a gateway may
// lead it here, and nobody can see that from here.
func warnElsewhere(in *command.Invocation, ip netip.Addr) {
	own, err := net.InterfaceAddrs()
	if err != nil || ipAmong(own, ip) {
		return
	}
	in.Out.Warnf("%s is not assigned to any network interface on this host; other nodes cannot reach it unless a "+
		"gateway forwards it", ip)
}

// warnNamesake warns of another host in r that has the name of this one, which has just
// joined: a command that names one of them is refused.
func warnNamesake(in *command.Invocation, r *cluster.Roster, dir string) error {
	n, err := loadNode(dir)
	if err != nil {
		return err
	}
	me, _ := r.Member(n.ID)
	for _, m := range r.Members {
		if m.Name == me.Name && m.ID != me.ID {
			in.Out.Warnf("node %s is also named %s; commands must use node IDs, and this node's ID is %s",
				m.ID, me.Name, me.ID)
		}
	}
	return nil
}

// ipAmong reports whether ip is one of an interface's addresses.
func ipAmong(all []net.Addr, ip netip.Addr) bool {
	return slices.ContainsFunc(all, func(a net.Addr) bool {
		p, err := netip.ParsePrefix(a.String())
		return err == nil && p.Addr().Unmap() == ip.Unmap()
	})
}

// checkReachable refuses addresses at which no other host reaches this one.
func checkReachable(ip netip.Addr) error {
	why := ""
	switch ip = ip.Unmap(); {
	case ip.IsLoopback():
		why = "it is a loopback address"
	case ip.IsUnspecified():
		why = "it is an unspecified address"
	case ip.IsMulticast(), ip == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
		why = "it is a multicast or broadcast address"
	case ip.IsLinkLocalUnicast(), ip.Zone() != "":
		why = "it is a link-local address"
	default:
		return nil
	}
	return cluster.Invalid("advertise", "other nodes cannot reach this one at %s", ip).Because("%s", why).
		WithHint("use an address that all other nodes can reach: --advertise 192.0.2.20")
}

// isEssential reports whether the cluster has other servers than self, and too few of them are up for a quorum.
func isEssential(st *cluster.State, self cluster.NodeID) bool {
	others, up := 0, 0
	for n := range st.Nodes() {
		if n.Server && n.ID != self {
			others++
			if n.State == cluster.NodeUp {
				up++
			}
		}
	}
	return others > 0 && up < cluster.Majority(others+1) && !st.WasRemoved(self)
}
