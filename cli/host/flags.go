//go:build linux

package host

import (
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"paas/api/rest"
	"paas/builder"
	"paas/builder/plain"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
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

// Bounds of what an operator may choose.
const (
	minBuildMemory    = 64 << 20
	maxBuildTime      = 24 * time.Hour
	maxBuildCacheDays = 3650
)

// buildLimits parses the per-build limits from buildFlags.
func buildLimits(in *command.Invocation) (builder.Limits, error) {
	s, err := hostShare(in)
	if err != nil {
		return builder.Limits{}, err
	}
	l := shareOfBuilds(s)
	if text := in.String("build-memory"); text != "" {
		n, ok := plain.ParseBytes(text)
		if !ok || n < minBuildMemory {
			return l, cluster.Invalid("build-memory", "--build-memory %s is not a valid size of at least 64M",
				format.OneLine(text)).WithHint("use a value such as 2G or 512M")
		}
		l.MemoryBytes = n
	}
	l.Time = in.Duration("build-time")
	if in.IsSet("build-time") && (l.Time < time.Second || l.Time > maxBuildTime) {
		return l, cluster.Invalid("build-time", "--build-time %s is not between 1s and 24h", l.Time)
	}
	switch days := in.Int("build-cache-days"); {
	case days < 0 || days > maxBuildCacheDays:
		return l, cluster.Invalid("arguments", "--build-cache-days %d is not between 0 and %d", days, maxBuildCacheDays)
	case days > 0:
		l.CacheAge = time.Duration(days) * 24 * time.Hour
	case in.IsSet("build-cache-days"):
		l.CacheAge = -1
	}
	return l, nil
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
