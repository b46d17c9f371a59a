package deploy

import (
	"context"
	"net"
	"net/url"
	"slices"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

// SSHURL returns the URL of an app's repository at a server's SSH address.
func SSHURL(address string, app cluster.AppName) string {
	return "ssh://git@" + address + "/git/" + string(app) + ".git"
}

// FindSSH returns the cluster's SSH settings, and the host:port that this client should use. It fails if no server
// accepts SSH.
func FindSSH(ctx context.Context, in *command.Invocation) (_ *api.SSHAccess, address string, _ error) {
	access, err := in.Client.SSHAccess(ctx)
	if err != nil {
		return nil, "", err
	}
	server, err := url.Parse(in.Target.Server)
	if err != nil {
		return nil, "", err
	}
	if address = sshAddress(access.Servers, server.Hostname()); address == "" {
		return nil, "", cluster.Conflict("ssh_server", "no server accepts SSH").
			WithHint("start a server with --ssh, for example: paas install USER@HOST --set ssh=:2222")
	}
	return access, address, nil
}

// sshAddress prefers host, the context's host, because a server's own address may be unreachable from here. If host is
// not a server's own address, it may lead to any server, so all of them must listen on the same port.
func sshAddress(servers []api.SSHServer, host string) (address string) {
	var ports []string
	for _, s := range servers {
		own, port, _ := net.SplitHostPort(s.Address) // both are empty if SSH is off
		if own == host {
			return s.Address
		}
		ports = append(ports, port)
		if address == "" {
			address = s.Address
		}
	}
	if address != "" && len(slices.Compact(ports)) == 1 {
		return net.JoinHostPort(host, ports[0])
	}
	return address
}
