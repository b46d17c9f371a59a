//go:build linux

package host

import (
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"paas/api/rest"
	"paas/builder"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/setting"
	"paas/router"
)

// useHTTP3 reads --http3 and checks that the UDP port of addr, the router's HTTPS address, is free.
func useHTTP3(in *command.Invocation, addr string) (bool, error) {
	if !in.Bool("http3") {
		return false, nil
	}
	c, err := net.ListenPacket("udp", addr)
	if err == nil {
		return true, c.Close()
	}
	e := cluster.Conflict("port", "cannot listen for HTTP/3 on %s/udp", addr).Because("%v", rest.RootCause(err)).
		WithHint("choose another address: --https ADDRESS\nor disable HTTP/3 by omitting --http3").Wrap(err)
	switch {
	case errors.Is(err, os.ErrPermission):
		return false, e.Because("ports below 1024 need root")
	case errors.Is(err, syscall.EADDRINUSE):
		return false, e.Because("the port is in use by another program")
	}
	return false, e
}

// sshAddress reads --ssh and checks that its port is free. It returns "" if SSH is off.
func sshAddress(in *command.Invocation) (string, error) {
	addr := withWildcardHost(in.String("ssh"))
	if addr == "" {
		return "", nil
	}
	if _, err := cluster.ParseAddress("ssh", addr); err != nil {
		return "", err
	}
	return addr, CheckFree("ssh", addr)
}

// trustedProxies reads --trust-proxy.
func trustedProxies(in *command.Invocation) (router.Proxies, error) {
	return router.ParseProxies(in.StringSlice("trust-proxy"))
}

// seedFlags returns this node's default limits for builds, and the cluster settings in buildFlags and --trust-proxy.
func seedFlags(in *command.Invocation) (own builder.Limits, seeds setting.Values, err error) {
	share, err := hostShare(in)
	if err != nil {
		return own, nil, err
	}
	seeds = setting.Values{setting.TrustProxy: strings.Join(in.StringSlice("trust-proxy"), ",")}
	codes := map[string]string{setting.BuildMemory: "build-memory", setting.BuildTime: "build-time", setting.BuildCacheDays: "arguments"}
	for _, key := range setting.Keys() {
		if codes[key.Name] == "" || !in.IsSet(key.Name) {
			continue
		}
		text := in.String(key.Name)
		if seeds[key.Name], err = key.Parse(text); err != nil {
			return own, nil, cluster.Invalid(codes[key.Name], "--%s %s is not valid", key.Name, format.OneLine(text)).
				Because("%s", display.AsError(err).Reason).WithHint("for example: --" + key.Name + " " + key.Example)
		}
	}
	return shareOfBuilds(share), seeds, nil
}

// offeredPorts reads --offer.
func offeredPorts(in *command.Invocation) ([]uint16, error) {
	text := in.String("offer")
	if text == "" {
		return nil, nil
	}
	var out []uint16
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		n, err := strconv.ParseUint(part, 10, 16)
		if err != nil || n == 0 {
			return nil, cluster.Invalid("offer", "--offer %q is not a valid port", format.OneLine(part)).
				WithHint("separate ports with commas: --offer 3128,5432")
		}
		out = append(out, uint16(n))
	}
	return out, nil
}
