package host

import (
	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/router"
)

// trustFlag is that of commands that run a router.
func trustFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "trust-proxy", Usage: "`CIDR` or address of a load balancer or CDN in front, or cloudflare or fastly: what it says of clients counts; may be repeated"}
}

// trustedProxies reads --trust-proxy.
func trustedProxies(in *command.Invocation) (router.Proxies, error) {
	return router.ParseProxies(in.StringSlice("trust-proxy"))
}
