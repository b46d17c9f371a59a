//go:build e2e && faults

package e2e

import (
	"path/filepath"
	"testing"
)

// TestFaultHostChanges gives an installed server a second disk, IPv6 and a new address.
func TestFaultHostChanges(t *testing.T) {
	r := newRental(t, "changes", "apps.test", "10.77.0.1")
	r.server.shell(`iptables -F INPUT; iptables -D FORWARD -j REJECT --reject-with icmp-host-prohibited`)
	r.succeeds(r.overSSH("install root@10.77.0.1 --domain apps.test --advertise 10.77.0.1 --skip-check dns"))
	scripts, err := filepath.Abs("testdata/hostchanges")
	if err != nil {
		t.Fatal(err)
	}
	asRoot := func(line string) {
		r.server.shell(`unset PAAS_HOME XDG_CONFIG_HOME; export HOME=/root PATH=/usr/local/bin:$PATH; `+line, scripts)
	}
	asRoot(`paas install --skip-check dns && sh "$1/disks.sh" && sh "$1/ipv6.sh"`)
	r.bed.must(t, "readdress", "1", "10.77.0.101")
	asRoot(`sh "$1/address.sh"`)
	r.succeeds(r.overSSH("install root@10.77.0.101 --skip-check dns"), "now uses 10.77.0.101")
	r.succeeds([]string{"nodes"})
	asRoot(`paas uninstall --purge --yes && docker volume prune -f && cd "$HOST_DATA/offered" &&
		grep holiday photos/a && grep first paas-volumes/*/note && ! grep paas-mounts /proc/mounts`)
	asRoot(`cd /proc/sys/net/ipv6/conf && grep 0 all/forwarding && grep 1 uplink/accept_ra`)
}
