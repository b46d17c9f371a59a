package host

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"paas/agent"
	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
)

// JoinVerb returns the command "paas join".
func JoinVerb() *command.Verb {
	return &command.Verb{Name: "join", Aliases: []string{"joins"}, Group: command.GroupOperate,
		Summary:  "strings that let hosts join the cluster",
		Examples: []string{"paas join create --role agent", "paas join revoke 0123456789ab"},
		Verbs: []*command.Verb{
			{Name: "create", Summary: "create a join string; it is shown once", Needs: command.NeedsServer, Run: createJoin,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE` of the host: server or agent", Value: "agent"},
					&cli.StringFlag{Name: "ttl", Usage: "how `LONG` it is good, at most 7d", Value: "1h"},
				},
				About: "It lets one host in, once. It names servers, says how they are known, and holds a secret:\n" +
					"whoever has it can join. The string alone goes to stdout, so that it can be piped.",
				Examples: []string{"paas join create --role server", "paas join create --ttl 1d"}},
			{Name: "list", Aliases: []string{"ls"}, Summary: "list join strings, without their text",
				Needs: command.NeedsServer, Examples: []string{"paas join list"}, Run: listJoins},
			{Name: "revoke", Aliases: []string{"rm"}, Summary: "make a join string good for nothing", Args: "ID",
				Takes: command.One, Needs: command.NeedsServer,
				Examples: []string{"paas join revoke 0123456789ab"}, Run: revokeJoin},
		}}
}

func createJoin(ctx context.Context, in *command.Invocation) error {
	ttl, err := command.ParseDays(in.String("ttl"))
	if err != nil {
		return err
	}
	j := api.CreateJoin{TTL: ttl}
	if err := j.Role.UnmarshalText([]byte(in.String("role"))); err != nil || j.Role == identity.RoleNone {
		return cluster.Invalid("role", "role %q is not known", in.String("role")).WithHint("use: server or agent")
	}
	in.Header()
	made, err := in.Client.CreateJoin(ctx, j)
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(made)
	}
	in.Out.Notef("Join string %s lets one host in as %s until %s. It is shown only now; on that host:\n%s\n",
		made.ID, joinAs(&made.Join), made.ExpiresAt.Local().Format(time.DateTime),
		in.Out.ErrStyle.Dim("  "+joinCommand(&made.Join, "'…'")))
	_, err = io.WriteString(in.Out.Out, made.Text+"\n")
	return err
}

// joinAs is the role of the host that joins with j.
func joinAs(j *cluster.Join) string {
	if j.Server {
		return "server"
	}
	return "agent"
}

// joinCommand is what is typed on the host that joins; text is the string, quoted.
func joinCommand(j *cluster.Join, text string) string {
	return "paas " + joinAs(j) + " --data /var/lib/paas --advertise IP --zone ZONE --join " + text
}

func listJoins(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Joins(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, j := range list {
			state := "good"
			switch {
			case j.Used():
				state = "used by " + string(j.Node)
			case !j.ExpiresAt.After(time.Now()):
				state = "expired"
			}
			rows = append(rows, []string{string(j.ID), joinAs(&j), state, j.ExpiresAt.Local().Format(time.DateTime), j.CreatedBy})
		}
		o.Table([]string{"ID", "ROLE", "STATE", "UNTIL", "BY"}, rows)
	})
}

func revokeJoin(ctx context.Context, in *command.Invocation) error {
	id := cluster.TokenID(in.Arg(0))
	in.Header()
	if err := in.Client.RevokeJoin(ctx, id); err != nil {
		return err
	}
	return in.Print(struct {
		ID cluster.TokenID `json:"id"`
	}{id}, func(o *display.Output) {
		o.Done("join string %s is good for nothing any more; who joined with it stays", id)
	})
}

// joinFlag is that of the verbs that make a host join.
func joinFlag() cli.Flag {
	return &cli.StringFlag{Name: "join",
		Usage:   "`STRING` of a server (paas join create) that lets this host into its cluster, on first start",
		EnvVars: []string{"PAAS_JOIN"}}
}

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
	elsewhere := cluster.Conflict("joined", "this host does not join that cluster").
		WithHint("name an empty directory: --data DIR\nor leave out --join to start what is there")
	switch {
	case begun:
		return true, nil // it goes on where it was cut off
	case errors.Is(err, fs.ErrNotExist) && settled:
		return false, elsewhere.Because("%s holds the state of another one", dir)
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil:
		return false, err
	case n.AuthorityFingerprint() != j.Fingerprint:
		return false, elsewhere.Because("with the state in %s it belongs to another one", dir)
	case n.Role != role:
		return false, elsewhere.Because("with the state in %s it is in it already, as %s", dir, n.Role).
			WithHint("start it as what it is: paas " + n.Role.String() + " --data " + display.ShellWord(dir))
	case time.Now().After(n.NotAfter()):
		return false, cluster.Conflict("certificate_expired", "this host cannot come back as who it was").
			Because("its certificate ended at %s, while it was off", n.NotAfter().UTC().Format(time.RFC3339)).
			WithHint("let it join anew, from an empty directory: --data DIR, and remove its old name: paas nodes remove")
	}
	in.Out.Notef("This host is in the cluster already, as node %s: --join is not needed any more.\nIf it was removed, it joins anew only once its data directory is empty: %s\n", n.ID, api.OneLine(dir))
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
		return cluster.Conflict("cluster_claimed", "this host does not join that cluster again").
			Because("%s works for it here already, as node %s, and a host has one place in a cluster", holder(c), n.ID).
			WithHint("use the join string on another host: it is still good\nor to make this one a new node, drain and remove the old one (paas nodes drain), and " + stopHolder(c))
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
	in.Out.Warnf("%s is the address of no network interface of this host: unless a gateway leads it here, no other host reaches this one", ip)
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
			in.Out.Warnf("another host, %s, is named %s, too: commands need the ID of one of them, and this one's is %s",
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
		why = "it leads every host to itself"
	case ip.IsUnspecified():
		why = "it is no host's"
	case ip.IsMulticast(), ip == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
		why = "it is that of many hosts"
	case ip.IsLinkLocalUnicast(), ip.Zone() != "":
		why = "it counts on one network only"
	default:
		return nil
	}
	return cluster.Invalid("advertise", "other hosts cannot reach this one at %s", ip).Because("%s", why).
		WithHint("give the address of this host that all others reach: --advertise 192.0.2.20")
}
