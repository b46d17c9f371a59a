package engine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	dockercontainer "github.com/docker/docker/api/types/container"

	"paas/cluster"
)

// applyOptions applies the cluster.Container of s, which the store has validated.
func applyOptions(c *dockercontainer.Config, h *dockercontainer.HostConfig, s Spec) {
	o := s.Assignment.Process.Container
	if o == nil {
		return
	}
	c.User, c.WorkingDir = o.User, o.WorkingDir
	// Docker 25 publishes the host name in the DNS of all containers, so it must not be a public name.
	c.Hostname, c.Domainname, _ = strings.Cut(o.Hostname, ".")
	c.StopSignal = cmp.Or(o.StopSignal, c.StopSignal)
	if o.TTY && s.OneOff == nil { // the caller of a one-off command decides
		c.Tty, c.OpenStdin = true, true
	}
	h.GroupAdd, h.ShmSize, h.ReadonlyRootfs = o.Groups, o.ShmBytes, o.ReadOnly
	h.CapAdd = slices.Compact(slices.Sorted(slices.Values(slices.Concat([]string(h.CapAdd), o.Capabilities))))
	h.ExtraHosts = withExtraHosts(h.ExtraHosts, o.ExtraHosts)
	if o.NoInit {
		h.Init = new(false)
	}
	if o.Pids > 0 {
		h.PidsLimit = new(int64(o.Pids))
	}
	if n := int64(o.OpenFiles); n > 0 {
		h.Ulimits = openFilesLimit(n)
	}
	h.Tmpfs = map[string]string{}
	for _, t := range o.Tmpfs {
		h.Tmpfs[t.Path] = "rw,exec,nosuid,nodev" // s6 runs its services from /run
		if t.SizeBytes > 0 {
			h.Tmpfs[t.Path] += ",size=" + strconv.FormatInt(t.SizeBytes, 10)
		}
	}
}

// withExtraHosts adds entries of the form "NAME=ADDRESS" to Docker's "NAME:ADDRESS". They replace those of the same name.
func withExtraHosts(hosts, extra []string) []string {
	var added []string
	for _, entry := range extra {
		name, address, _ := strings.Cut(entry, "=")
		hosts = slices.DeleteFunc(hosts, func(h string) bool { return strings.HasPrefix(h, name+":") })
		added = append(added, name+":"+address)
	}
	return append(hosts, added...)
}

// adaptsCommand reports whether the agent may change how p's command is stopped. Forwarding signals needs an init.
func adaptsCommand(p cluster.Process) bool {
	return p.Container == nil || p.Container.AdaptCommand && !p.Container.NoInit
}

// Expand returns a command with its references replaced by the values of env. The result may contain secrets.
func Expand(command []string, env map[string]cluster.Redacted) []string {
	command = slices.Clone(command)
	for i, word := range command {
		command[i] = cluster.ExpandReferences(word, env)
	}
	return command
}
