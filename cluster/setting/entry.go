package setting

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"paas/cluster"
)

// On is the value of a setting that is turned on. One that is off has no value.
const On = "on"

// Floating returns the floating addresses that apply to a cluster, as the setting lists them. The test of a restore has
// none, because they belong to the original cluster.
func Floating(st *cluster.State) string {
	if isRestoreTest(st) {
		return ""
	}
	return st.Settings().Values[FloatingAddress].Text
}

// KeepsDNS reports whether the cluster maintains its A and AAAA records. The test of a restore never does.
func KeepsDNS(st *cluster.State) bool {
	return st.Settings().Values[DNSRecords].Text == On && !isRestoreTest(st)
}

func isRestoreTest(st *cluster.State) bool {
	return st.BackupSettings() != nil && st.BackupSettings().Test
}

// IPs returns the addresses in a list, and skips its other words.
func IPs(list string) (all []netip.Addr) {
	for _, word := range Split(list) {
		if ip, err := netip.ParseAddr(word); err == nil {
			all = append(all, ip)
		}
	}
	return all
}

func parseFloating(text string) (string, error) {
	if text == "off" || text == "none" {
		return "", nil
	}
	var all []netip.Addr
	for _, word := range Split(text) {
		if subnet, err := netip.ParsePrefix(word); err == nil {
			return "", fmt.Errorf("it must be an address without a prefix length, such as %s", subnet.Addr())
		}
		ip, err := netip.ParseAddr(word)
		if ip = ip.Unmap(); err != nil || !ip.IsGlobalUnicast() || ip.Zone() != "" {
			return "", fmt.Errorf("%s is not the IP address of a host", cluster.Quote(word))
		}
		if slices.ContainsFunc(all, func(other netip.Addr) bool { return other.Is4() == ip.Is4() }) {
			return "", errors.New("it can have one IPv4 address and one IPv6 address")
		}
		all = append(all, ip)
	}
	slices.SortFunc(all, netip.Addr.Compare)
	words := make([]string, len(all))
	for i, ip := range all {
		words[i] = ip.String()
	}
	return strings.Join(words, ","), nil
}

func parseSwitch(text string) (string, error) {
	switch strings.ToLower(text) {
	case On, "true":
		return On, nil
	case "off", "false":
		return "", nil
	}
	return "", errors.New("it must be on or off")
}
