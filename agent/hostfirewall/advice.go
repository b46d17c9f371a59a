package hostfirewall

import "strings"

// Bridges matches the network interfaces of paas's containers, in the syntax of iptables and ufw. Accepting their
// traffic exposes nothing, because the firewall of paas itself still keeps containers from the host's services.
const Bridges = "p-+"

// Advice returns a hint with the commands that let containers use links, and that open the given TCP ports.
func (f Firewall) Advice(ports ...string) string {
	intro, keep := "allow the traffic in "+f.Tool+", on the host:", ""
	var links, open string
	switch list := strings.Join(ports, ","); f.Tool {
	case "ufw":
		links, open = "ufw allow in on "+Bridges, "ufw allow "+list+"/tcp"
	case "firewalld":
		links = "firewall-cmd --zone=trusted --add-interface=" + Bridges
		open = "firewall-cmd --add-port=" + strings.Join(ports, "/tcp --add-port=") + "/tcp"
		keep = "repeat each command with --permanent"
	case "nftables":
		links = "nft 'insert rule " + f.Chain + ` iifname "p-*" accept'`
		open = "nft 'insert rule " + f.Chain + " tcp dport { " + list + " } accept'"
		keep = "also add it to /etc/nftables.conf"
	case "":
		intro = "allow the traffic in the host's firewall; with iptables:"
		fallthrough
	default:
		links = "iptables -I INPUT -i " + Bridges + " -j ACCEPT"
		open = "iptables -I INPUT -p tcp -m multiport --dports " + list + " -j ACCEPT"
		keep = "also add it to the saved rules, such as /etc/iptables/rules.v4"
	}
	lines := []string{intro}
	if len(ports) > 0 {
		lines = append(lines, "  sudo "+open)
	}
	lines = append(lines, "  sudo "+links)
	if keep != "" {
		lines = append(lines, "to keep the change after a reboot, "+keep)
	}
	return strings.Join(lines, "\n")
}
