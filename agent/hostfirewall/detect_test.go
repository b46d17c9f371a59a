package hostfirewall

import (
	"strings"
	"testing"
)

const ownTable = `table inet paas_0123 {
	chain to_host {
		type filter hook input priority filter - 10; policy accept;
		reject with icmpx admin-prohibited
	}
}
`

const otherTable = `table inet site {
	chain through {
		type filter hook forward priority filter; policy drop;
	}
	chain inbound {
		type filter hook input priority filter; policy drop;
	}
}
`

func TestAdviceUsesTheToolThatOwnsTheRules(t *testing.T) {
	for want, outputs := range map[string]map[string]string{
		"sudo ufw allow 80,443/tcp":            {"ufw": "Status: active\n", "iptables": "-P INPUT DROP\n"},
		"--add-port=80/tcp --add-port=443/tcp": {"firewall-cmd": "running\n", "nft": otherTable},
		"in iptables, on the host":             {"ufw": "Status: inactive\n", "iptables": "-P INPUT ACCEPT\n-A INPUT -j REJECT\n"},
		"insert rule inet site inbound":        {"iptables": "-P INPUT ACCEPT\n", "nft": ownTable + otherTable},
		"in the host's firewall":               {"firewall-cmd": "not running\n", "nft": ownTable},
	} {
		f := detect(func(program string, _ ...string) string { return outputs[program] })
		if got := f.Advice("80", "443"); !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
