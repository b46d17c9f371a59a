//go:build linux

package host

import (
	"os/exec"
	"path/filepath"

	"paas/agent"
	"paas/cli/command"
	"paas/cluster"
)

// withEntryFlags adds the values of entryFlags to a router's configuration, which is nil if the node has no router.
func withEntryFlags(in *command.Invocation, c *agent.RouterConfig) (*agent.RouterConfig, error) {
	if c == nil {
		for _, name := range []string{"public-ip", "floating-hook"} {
			if in.IsSet(name) {
				return nil, cluster.Invalid(name, "--%s needs a router", name).WithFlags("run one", "router")
			}
		}
		return nil, nil
	}
	c.PublicIPs, c.FloatingHook = in.StringSlice("public-ip"), in.String("floating-hook")
	if _, err := exec.LookPath(c.FloatingHook); c.FloatingHook != "" && (err != nil || !filepath.IsAbs(c.FloatingHook)) {
		return nil, cluster.Invalid("floating-hook", "--floating-hook %s is not the absolute path of a program", cluster.Quote(c.FloatingHook)).
			WithHint("create the file on this host, and make it executable")
	}
	return c, cluster.ValidatePublicIPs(c.PublicIPs)
}
