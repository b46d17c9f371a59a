package host

import (
	"errors"
	"net"
	"os"
	"syscall"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// http3Flag is that of commands that run a router.
func http3Flag() cli.Flag {
	return &cli.BoolFlag{Name: "http3", Usage: "answer over HTTP/3, too, on the UDP port with the number of --https: firewalls have to let it through", EnvVars: []string{"PAAS_HTTP3"}}
}

// useHTTP3 reads --http3 for a router whose HTTPS is at addr, and sees whether it can have the UDP port.
func useHTTP3(in *command.Invocation, addr string) (bool, error) {
	if !in.Bool("http3") {
		return false, nil
	}
	c, err := net.ListenPacket("udp", addr)
	if err == nil {
		return true, c.Close()
	}
	e := cluster.Conflict("port", "cannot listen for HTTP/3 on %s/udp", addr).Because("%v", display.Innermost(err)).
		WithHint("choose another address: --https ADDRESS\nor go without HTTP/3: leave --http3 out").Wrap(err)
	switch {
	case errors.Is(err, os.ErrPermission):
		return false, e.Because("ports below 1024 need root")
	case errors.Is(err, syscall.EADDRINUSE):
		return false, e.Because("another program has that port")
	}
	return false, e
}
