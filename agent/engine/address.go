package engine

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// AddressOf returns the IPv4 address of a running container by asking the kernel, so it works while Docker hangs. It
// reports false unless it finds a process of the container on this host, with exactly one address. It reads a file of
// each process, and so is slower than Inspect.
func AddressOf(container string) (netip.Addr, bool) { return addressIn("/proc", container) }

func addressIn(proc, container string) (netip.Addr, bool) {
	read := func(name ...string) string {
		text, _ := os.ReadFile(filepath.Join(name...)) // the process may have exited
		return string(text)
	}
	if container == "" {
		return netip.Addr{}, false
	}
	host := localAddresses(read(proc, "thread-self/net/fib_trie"))
	processes, _ := filepath.Glob(filepath.Join(proc, "[0-9]*")) // the pattern is valid
	for _, dir := range processes {
		if !strings.Contains(read(dir, "cgroup"), container) {
			continue
		}
		// The runtime joins a container's cgroup before it leaves the host's network.
		if own := localAddresses(read(dir, "net/fib_trie")); len(own) == 1 && !slices.Contains(host, own[0]) {
			return own[0], true
		}
	}
	return netip.Addr{}, false
}

// localAddresses returns the addresses of a network namespace, except loopback ones. In /proc/net/fib_trie, a line
// such as "|-- 172.18.0.5" is followed by a line for each route to it, and an own address has "/32 host LOCAL".
func localAddresses(trie string) (all []netip.Addr) {
	var address netip.Addr
	for line := range strings.Lines(trie) {
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, "|-- "); ok {
			address, _ = netip.ParseAddr(text) // an invalid one is skipped below
		}
		if line == "/32 host LOCAL" && address.IsValid() && !address.IsLoopback() && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}
