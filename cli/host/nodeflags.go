package host

import (
	"cmp"
	"flag"
	"net/mail"
	"net/netip"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/service"
	"paas/cluster"
)

// NodeFlag returns a flag of "paas server" or "paas agent", or nil if the role's command has none with that name.
func NodeFlag(role, name string) cli.Flag {
	v := ServerVerb()
	if role == "agent" {
		v = AgentVerb()
	}
	for _, f := range v.AllFlags() {
		if slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

// CheckNodeFlags rejects flags that a role's command lacks, and the values that can be judged without the host. The
// role defaults to "server".
func CheckNodeFlags(role string, flags []service.Flag) error {
	role = cmp.Or(role, "server")
	for _, f := range flags {
		known := NodeFlag(role, f.Name)
		if known == nil {
			return cluster.Invalid("flag", "paas %s has no flag --%s", role, f.Name).
				WithHint("list its flags: paas " + role + " --help")
		}
		set := flag.NewFlagSet(role, flag.ContinueOnError)
		if err := cmp.Or(known.Apply(set), set.Set(f.Name, f.Value)); err != nil {
			return cluster.Invalid("flag", "invalid value %.60q for --%s", f.Value, f.Name).WithHint("see: paas " + role + " --help")
		}
		if err := checkNodeValue(f); err != nil {
			return err
		}
	}
	return nil
}

func checkNodeValue(f service.Flag) error {
	switch f.Name {
	case "zone":
		return cluster.ValidateLabel("zone", f.Value)
	case "advertise":
		if _, err := netip.ParseAddr(f.Value); err != nil {
			return cluster.Invalid("advertise", "--advertise is not an IP address").
				WithHint("use an address that other nodes can reach: --advertise 192.0.2.20")
		}
	case "public-ip":
		return cluster.ValidatePublicIPs([]string{f.Value})
	case "ssh":
		address := f.Value
		if strings.HasPrefix(address, ":") {
			address = "0.0.0.0" + address
		}
		_, err := cluster.ParseAddress("ssh", address)
		return err
	case "acme-email":
		if _, err := mail.ParseAddress(f.Value); err != nil {
			return cluster.Invalid("flag", "--acme-email is not an email address")
		}
	}
	return nil
}
