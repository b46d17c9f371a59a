package install

import (
	"context"
	"net/netip"

	"paas/cli/command"
	"paas/cli/service"
	"paas/cluster"
)

// readPublicAddress applies --public-address to r.
func readPublicAddress(in *command.Invocation, r *service.Request) error {
	if !in.IsSet("public-address") {
		return nil
	}
	if r.Join == "agent" {
		return cluster.Invalid("arguments", "--public-address applies only to a server").
			WithHint("to set the address at which other nodes reach an agent: --advertise IP")
	}
	return setPublicAddress(r, in.String("public-address"))
}

func setPublicAddress(r *service.Request, text string) error {
	ip, err := netip.ParseAddr(text)
	if ip = ip.Unmap(); err != nil || !ip.IsGlobalUnicast() || ip.Zone() != "" {
		return cluster.Invalid("address", "invalid public address %.60q", text).
			WithHint("use the IP address that your provider's console shows: --public-address 203.0.113.10")
	}
	r.PublicName, r.PublicIPs, r.PublicGiven = ip.String(), []netip.Addr{ip}, true
	return nil
}

// askForDomain confirms that a new cluster gets a name from sslip.io, and asks for its address unless that is known. A
// host behind NAT does not know it, and paas asks no metadata service and no third party.
func askForDomain(ctx context.Context, in *command.Invocation, r *service.Request) error {
	err := in.Confirm(ctx, "No --domain given. Use a free name from sslip.io?")
	if err != nil || r.PublicName != "" || in.Bool("yes") {
		return err
	}
	text, err := in.Ask(ctx, "The host's public IP address (leave empty to use that of its network interface):")
	if err != nil || text == "" {
		return err
	}
	return setPublicAddress(r, text)
}
