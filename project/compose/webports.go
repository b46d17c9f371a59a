package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

const (
	// otherProtocols are well-known ports that do not speak plain HTTP: mail, DNS, SSH, LDAP, databases, queues and
	// games. Files publish them for development, so they stay private.
	otherProtocols = `21 22 23 25 53 110 111 139 143 389 445 465 514 587 636 853 993 995 1025 1433 1521 1883 1935 2049 2181
		2222 2525 3306 3389 3478 4190 4222 4317 5222 5269 5349 5432 5433 5671 5672 5900 6379 6432 6667 6881 7687 8883 9042
		9092 9093 9300 10022 11211 22000 25565 26257 27017 50000 50051 51413`
	// moreProtocols are such ports too, but projects of revision 0 publish them.
	moreProtocols = `20 88 1080 1110 1143 1389 1636 2022 2375 2376 3310 3890 3893 4369 5044 5060 5061 5901 6360 6380 6697 7233
		8554 9094 10389 10636 19092 25575 25672 26379 27015 29092 33060 61613 61616 64738`
	// dataPorts speak HTTP, but belong to databases that often have no password.
	dataPorts = "2379 5984 6333 8123 8529 9200 11434"
	tlsPorts  = "443 8443 9443"
	// moreTLSPorts are published by projects of revision 0.
	moreTLSPorts = "3443 4443 5443 6443 7443 8834 8843 8920 10443"
	// debuggerPorts let anyone run code in Node.js or Chrome.
	debuggerPorts = "5858 9222 9229 9230"
	// sidePorts usually serve a debugger, metrics or an admin API. Some programs have their only web port there.
	sidePorts = "1234 2019 2112 2345 5005 5678 6060 9003 9090 9091 9100 9102 9113 9121 9187 9464 9600 24678 35729 40000"
	// usualWebPorts are preferred as the main port.
	usualWebPorts = "80 3000 4200 5000 5173 8000 8025 8080 15672"
)

// isWebPort reports whether a service that publishes only this port is public.
func isWebPort(port string) bool {
	return !among(strings.Join([]string{otherProtocols, moreProtocols, dataPorts, tlsPorts, moreTLSPorts, debuggerPorts}, " "), port)
}

// speaksOtherProtocol reports whether a published port is known not to serve a website.
func (s *service) speaksOtherProtocol(p types.ServicePortConfig) bool {
	port := fmt.Sprint(p.Target)
	if p.AppProtocol != "" || among(otherProtocols+" "+dataPorts, port) {
		return true
	}
	return s.follows(cluster.ComposeWebPorts) &&
		(databaseOf(s.Image).Kind != "" || !s.prefers(p) && (among(moreProtocols, port) || among("22 25 389 636 2222", p.Published)))
}

// isSidePort reports whether a port is one of sidePorts, and the service has a better one.
func (s *service) isSidePort(p types.ServicePortConfig) bool {
	return s.follows(cluster.ComposeWebPorts) && among(sidePorts, fmt.Sprint(p.Target)) && !s.prefers(p) &&
		(len(s.public) > 0 || slices.ContainsFunc(s.Ports, s.prefers))
}

// prefers reports whether a port is likely to be the main web port.
func (s *service) prefers(p types.ServicePortConfig) bool {
	return among(usualWebPorts, fmt.Sprint(p.Target)) || p.Published == "80"
}

// rankedPorts returns the published ports, the most likely web port first.
func (s *service) rankedPorts() []types.ServicePortConfig {
	rank := func(p types.ServicePortConfig) int {
		switch {
		case !s.follows(cluster.ComposeWebPorts), p.Target == 80, p.Published == "80", strings.HasPrefix(p.AppProtocol, "http"):
			return 0
		case s.prefers(p):
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(s.Ports), func(a, b types.ServicePortConfig) int { return cmp.Compare(rank(a), rank(b)) })
}
