package service

import (
	"context"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"paas/agent/hostfirewall"
)

// ufwRule is a rule for incoming traffic in /etc/ufw/user.rules.
type ufwRule struct {
	action, protocol, ports, device string
	ours                            bool // Install added it
}

// ufwRules returns whether ufw is enabled, and its rules. Reading the rules needs root.
func (h *Host) ufwRules() (enabled bool, rules []ufwRule, err error) {
	config, err := h.read("/etc/ufw/ufw.conf")
	if err != nil {
		return false, nil, err
	}
	enabled = strings.EqualFold(settings(config).variable("ENABLED"), "yes")
	text, err := h.read("/etc/ufw/user.rules")
	for line := range strings.Lines(text) {
		// ACTION PROTOCOL PORTS DESTINATION PORTS SOURCE [APP APP] DIRECTION[_DEVICE] [comment=HEX]
		tuple, found := strings.CutPrefix(line, "### tuple ### ")
		tuple, comment, _ := strings.Cut(strings.TrimSpace(tuple), " comment=")
		fields := strings.Fields(tuple)
		if !found || len(fields) < 7 {
			continue
		}
		if direction, device, _ := strings.Cut(fields[len(fields)-1], "_"); direction == "in" {
			rules = append(rules, ufwRule{fields[0], fields[1], fields[2], device, comment == hex.EncodeToString([]byte("paas"))})
		}
	}
	return enabled, rules, err
}

func (r ufwRule) allowsBridges() bool {
	return r.action == "allow" && r.device == hostfirewall.Bridges && r.ports == "any" && r.protocol == "any"
}

// decides reports whether r names a port such as "80/tcp", whether it allows it or not.
func (r ufwRule) decides(port string) bool {
	number, protocol, _ := strings.Cut(port, "/")
	n, _ := strconv.Atoi(number) // 0 matches nothing
	return (r.protocol == protocol || r.protocol == "any") && slices.ContainsFunc(strings.Split(r.ports, ","), func(span string) bool {
		low, high, _ := strings.Cut(span+":"+span, ":")
		high, _, _ = strings.Cut(high, ":")
		from, _ := strconv.Atoi(low)
		to, _ := strconv.Atoi(high)
		return from <= n && n <= to
	})
}

// firewallSteps returns the steps that open ports such as "80/tcp" in ufw or firewalld. A port that has a ufw rule
// already is the administrator's decision.
func (h *Host) firewallSteps(ctx context.Context, ports []string) (steps []step, err error) {
	enabled, rules, err := h.ufwRules()
	if err != nil {
		return nil, err
	}
	ufw := func(rule ...string) step {
		return step{
			text: "add the firewall rule: ufw " + strings.Join(rule, " "),
			do:   h.command(slices.Concat([]string{"ufw"}, rule, []string{"comment", "paas"})),
			undo: h.command(slices.Concat([]string{"ufw", "delete"}, rule)),
		}
	}
	if enabled = enabled && h.Has("ufw"); enabled && !slices.ContainsFunc(rules, ufwRule.allowsBridges) {
		steps = append(steps, ufw("allow", "in", "on", hostfirewall.Bridges))
	}
	for _, port := range ports {
		if enabled && !slices.ContainsFunc(rules, func(r ufwRule) bool { return r.decides(port) }) {
			steps = append(steps, ufw("allow", port))
		}
		if !h.Has("firewall-cmd") {
			continue
		}
		// The output is empty if firewalld is not running.
		if open, _ := h.Run(ctx, "firewall-cmd", "--query-port="+port); strings.TrimSpace(open) == "no" {
			both := func(option string) func(context.Context) error {
				return h.command([]string{"firewall-cmd", option + port}, []string{"firewall-cmd", "--permanent", option + port})
			}
			steps = append(steps, step{text: "open port " + port + " in firewalld",
				do: both("--add-port="), undo: both("--remove-port=")})
		}
	}
	return steps, nil
}

// firewallRemovals returns the steps that delete the ufw rules of Install.
func (h *Host) firewallRemovals() (steps []step, err error) {
	_, rules, err := h.ufwRules()
	for _, r := range rules {
		rule := []string{"allow", r.ports + "/" + r.protocol}
		if r.device != "" {
			rule = []string{"allow", "in", "on", r.device}
		}
		if r.ours && h.Has("ufw") {
			steps = append(steps, step{text: "delete the firewall rule: ufw " + strings.Join(rule, " "),
				do: h.command(slices.Concat([]string{"ufw", "delete"}, rule))})
		}
	}
	return steps, err
}
