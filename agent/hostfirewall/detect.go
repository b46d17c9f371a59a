package hostfirewall

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"time"

	"paas/cluster"
)

// Firewall describes what filters a host's incoming traffic. The zero value means that nothing was found.
type Firewall struct {
	// Tool is "ufw", "firewalld", "iptables" or "nftables".
	Tool string `json:"tool,omitempty"`
	// Chain is the input chain of nftables, such as "inet filter input".
	Chain string `json:"chain,omitempty"`
}

// Detect returns the firewall of this host. It needs root.
func Detect(ctx context.Context) Firewall {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return detect(func(program string, args ...string) string {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Env = append(os.Environ(), "LC_ALL=C")
		out, _ := cmd.Output() // a tool that is missing or inactive lists no rules
		return string(out)
	})
}

var (
	iptablesBlockRE = cluster.Pattern(`(?m)^-P INPUT DROP|^-A INPUT .*-j (DROP|REJECT)`)
	nftablesBlockRE = cluster.Pattern(`\b(drop|reject)\b`)
)

// detect asks the front ends first, because they would overwrite a rule that was added beneath them.
func detect(output func(program string, args ...string) string) Firewall {
	switch {
	case strings.HasPrefix(output("ufw", "status"), "Status: active"):
		return Firewall{Tool: "ufw"}
	case strings.HasPrefix(output("firewall-cmd", "--state"), "running"):
		return Firewall{Tool: "firewalld"}
	case iptablesBlockRE().MatchString(output("iptables", "-S", "INPUT")):
		return Firewall{Tool: "iptables"}
	}
	if chain := blockingChain(output("nft", "--terse", "list", "ruleset")); chain != "" {
		return Firewall{Tool: "nftables", Chain: chain}
	}
	return Firewall{}
}

// blockingChain returns the first input chain for IPv4 that drops or rejects packets and is not one of paas.
func blockingChain(ruleset string) string {
	var family, table, chain string
	input := false
	for line := range strings.Lines(ruleset) {
		switch words := strings.Fields(line); {
		case len(words) > 2 && words[0] == "table":
			family, table, input = words[1], words[2], false
		case len(words) > 1 && words[0] == "chain":
			chain, input = words[1], false
		case strings.Contains(line, " hook input "):
			input = (family == "ip" || family == "inet") && !strings.HasPrefix(table, "paas_")
		}
		if input && nftablesBlockRE().MatchString(line) {
			return family + " " + table + " " + chain
		}
	}
	return ""
}
