package compose

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"paas/cluster"
)

var (
	// proxyNetworkRE matches the usual names of the network that a reverse proxy shares with its backends.
	proxyNetworkRE = cluster.Pattern(`(?i)proxy|traefik|caddy|nginx|ingress|dokploy|coolify|^(web|public|edge|npm)$`)
	// peerRE matches a variable, as KEY=value, whose value is a host name without a domain or a URL with one.
	peerRE = cluster.Pattern(`(?i)(?:_(?:HOST|SERVER|ADDR|ADDRESS)=|^PGHOST=|=(?:https?|postgres\w*|mysql|mariadb|rediss?|amqps?|mongodb|jdbc:\w+)://(?:\S*@)?)` +
		`([a-z][\w-]*)(?::\d+)?(?:/[^@]*)?$`)
)

// readNetworks decides which services reach this one, and at which names.
func (s *service) readNetworks() {
	switch mode := cmp.Or(s.NetworkMode, s.Net); mode {
	case "bridge", "none":
		if mode == "none" {
			s.differs("network_mode", "use bridge, which only separates it from the other services", "paas cannot keep a service from reaching the internet")
		}
		return
	case "", "default":
	default:
		s.refuse("network_mode", "remove it; services reach each other by name, and publish ports with ports",
			"%s is not supported, because each replica has its own network", mode)
	}
	names := []string{s.name, s.ContainerName, s.Hostname}
	s.out.Networks = slices.Sorted(maps.Keys(s.Networks))
	if len(s.Networks) == 0 {
		s.out.Networks = []string{"default"}
	}
	if !slices.ContainsFunc(s.out.Networks, func(name string) bool { return !s.model.Networks[name].Internal }) {
		s.differs("networks", "remove internal from the network; a service without ports stays private",
			"network %s is internal, but paas cannot keep a service from reaching the internet", s.out.Networks[0])
	}
	for _, network := range s.out.Networks {
		if c := s.Networks[network]; c != nil {
			names = append(names, c.Aliases...)
			s.reviewAddress(network, cmp.Or(c.Ipv4Address, c.Ipv6Address))
		}
	}
	for _, other := range s.services {
		for _, link := range other.Links {
			if alias, ok := strings.CutPrefix(link, s.name+":"); ok {
				names = append(names, alias)
			}
		}
	}
	for _, name := range names {
		switch name = strings.ToLower(name); {
		case cluster.ValidAlias(name) && (name == strings.ToLower(s.name) || s.find(name) == nil):
			s.out.Aliases = append(s.out.Aliases, name)
		case name != "" && cluster.References(name) == nil:
			s.note("", "", "other services cannot reach it by the name %.60q", name)
		}
	}
	slices.Sort(s.out.Aliases)
	s.out.Aliases = slices.Compact(s.out.Aliases)
}

func (s *service) reviewAddress(network, address string) {
	if i := slices.IndexFunc(s.services, func(o *service) bool { return o.uses(address) }); i >= 0 {
		s.differs("networks."+network, "connect by service name", "it cannot have a fixed address, which %s uses", s.services[i].name)
	} else if address != "" {
		s.note("networks."+network, "connect by service name", "its fixed address is ignored")
	}
}

// uses reports whether the service's environment or command has a host name or an address.
func (s *service) uses(host string) bool {
	texts := slices.Concat(s.Entrypoint, s.Command)
	for _, value := range s.out.Env {
		texts = append(texts, value.Reveal())
	}
	return host != "" && slices.ContainsFunc(texts, regexp.MustCompile(`\b`+regexp.QuoteMeta(strings.ToValidUTF8(host, ""))+`\b`).MatchString)
}

// reviewExternalNetworks reports the networks that would connect the service to other projects. That of a reverse proxy
// is not needed, unless the service also reaches another container through it.
func (s *service) reviewExternalNetworks() {
	const hint = "link the service that connects to the other app, and use that variable: x-paas: {links: {APP: VARIABLE}}"
	for _, network := range s.out.Networks {
		config, key := s.model.Networks[network], "networks:"+network
		if !bool(config.External) || len(s.ext.Links) > 0 {
			continue
		}
		text := fmt.Sprintf("the external network %s connects only the services of this project", network)
		switch variable := s.unknownPeer(); {
		case variable != "":
			s.differs(key, hint, "%s, and %s names another host; use x-paas.links", text, variable)
		case !proxyNetworkRE().MatchString(network) && !proxyNetworkRE().MatchString(config.Name) && s.labels["traefik.docker.network"].value != network:
			s.note(key, hint, "%s; others need x-paas.links", text)
		case s.ext.Public == nil && !slices.ContainsFunc(s.services, func(o *service) bool { return o.public != nil }):
			s.note(key, "add x-paas: {public: true} to the one that the proxy serves", "no proxy is on network %s, so no service is public", network)
		}
	}
}

// unknownPeer returns a variable that names a container outside the project, or "".
func (s *service) unknownPeer() string {
	for _, key := range slices.Sorted(maps.Keys(s.out.Env)) {
		m := peerRE().FindStringSubmatch(key + "=" + strings.ToLower(s.out.Env[key].Reveal()))
		if m != nil && !among("localhost true false yes no on off none null", m[1]) && s.ExtraHosts[m[1]] == nil &&
			!slices.ContainsFunc(s.services, func(o *service) bool { return slices.Contains(o.out.Aliases, m[1]) }) {
			return key
		}
	}
	return ""
}
