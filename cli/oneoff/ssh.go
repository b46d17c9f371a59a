package oneoff

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"paas/cli/display"
)

// SSHTunnelCommand returns the ssh command that forwards loopback ports of this machine to the user's own. It returns
// "" outside an SSH session.
func SSHTunnelCommand(env func(string) string, ports ...int) string {
	fields := strings.Fields(env("SSH_CONNECTION")) // address and port of the client, then ours
	if len(fields) != 4 {
		return ""
	}
	if _, err := netip.ParseAddr(fields[2]); err != nil {
		return ""
	}
	words := []string{"ssh", "-N"}
	if fields[3] != "22" {
		words = append(words, "-p", display.ShellWord(fields[3]))
	}
	slices.Sort(ports)
	for _, port := range slices.Compact(ports) {
		if port > 0 {
			words = append(words, "-L", fmt.Sprintf("%d:127.0.0.1:%d", port, port))
		}
	}
	host := fields[2]
	if user := env("USER"); user != "" {
		host = user + "@" + host
	}
	return strings.Join(append(words, display.ShellWord(host)), " ")
}
