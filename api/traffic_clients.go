package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

// Denied has entries of an app's denylists.
type Denied struct {
	Addresses []string `json:"addresses,omitempty" doc:"IP addresses and ranges"`
	Agents    []string `json:"agents,omitempty" doc:"Parts of user agents"`
	Paths     []string `json:"paths,omitempty" doc:"Path prefixes"`
}

func (in ChangeTraffic) applyClients(rules *cluster.TrafficRules) error {
	var addresses, agents, paths, logging error
	add, remove := cmp.Or(in.Block, &Denied{}), cmp.Or(in.Unblock, &Denied{})
	prefixes := func(words []string) ([]string, error) { return cluster.ParsePrefixes("deny", words) }
	rules.Deny, addresses = editList(rules.Deny, add.Addresses, remove.Addresses, prefixes)
	rules.DenyAgents, agents = editList(*cmp.Or(in.DenyAgents, &rules.DenyAgents), add.Agents, remove.Agents, cluster.ParseDeniedAgents)
	rules.DenyPaths, paths = editList(*cmp.Or(in.DenyPaths, &rules.DenyPaths), add.Paths, remove.Paths, cluster.ParseDeniedPaths)
	if in.LogAddress != nil {
		rules.LogAddress, logging = cluster.ParseAddressLogging(*in.LogAddress)
	}
	return cmp.Or(addresses, agents, paths, logging)
}

// editList does not modify list.
func editList(list, add, remove []string, parse func([]string) ([]string, error)) ([]string, error) {
	remove, err := parse(remove)
	if err != nil {
		return nil, err
	}
	kept := slices.DeleteFunc(slices.Clone(list), func(entry string) bool {
		return slices.ContainsFunc(remove, func(other string) bool { return strings.EqualFold(entry, other) })
	})
	return parse(append(kept, add...))
}

// ClientField is a field of the request log that tells clients apart.
type ClientField string

// The fields.
const (
	ClientAddress ClientField = "client"
	ClientAgent   ClientField = "user_agent"
)

// BusyClient sums up the logged requests of an address or a user agent.
type BusyClient struct {
	// Address is a range if the app shortens addresses, and "" in a list of user agents.
	Address string `json:"address,omitempty"`
	// Agent is one of the user agents if there is an Address.
	Agent    string `json:"user_agent,omitempty"`
	Requests int64  `json:"requests"`
	// Errors counts the responses with a status from 400.
	Errors    int64 `json:"errors"`
	SentBytes int64 `json:"sent_bytes"`
	// Blocked is set if a denylist has it now.
	Blocked bool `json:"blocked"`
}

// ClientQuery asks for the clients of an app that have the most requests.
type ClientQuery struct {
	// Search has the app and the time range. Its Query is an optional filter.
	Search logline.Search
	By     ClientField
	Limit  int
	// Rules decide BusyClient.Blocked.
	Rules cluster.TrafficRules
}

// Run returns the busiest client first. It is a search of the logs, so it needs the right to read them.
func (q ClientQuery) Run(ctx context.Context, logs OutputService) ([]BusyClient, error) {
	search, all := q.Search, []BusyClient{}
	search.Sources = []cluster.LogSource{cluster.LogSourceRouter}
	search.Query += fmt.Sprintf(" %s:*"+logline.WeighRequests+" | math (bytes * weight) as bytes "+
		"| stats by (%[1]s) sum(weight) requests, sum(weight) if (status:>=400) errors, sum(bytes) sent, "+
		"max(user_agent) agent | sort by (requests desc, %[1]s) limit %d", q.By, q.Limit)
	err := logs.SearchOutput(ctx, search, func(l mesh.LogLine) error {
		number := func(name string) int64 {
			n, _ := strconv.ParseInt(l.Fields[name], 10, 64) // a sum of nothing is NaN
			return n
		}
		c := BusyClient{Agent: l.Fields["agent"], Requests: number("requests"), Errors: number("errors"), SentBytes: number("sent")}
		c.Blocked = q.Rules.DeniesAgents(c.Agent)
		if q.By == ClientAddress {
			c.Address = l.Fields[string(ClientAddress)]
			c.Blocked = cluster.PrefixesCover(q.Rules.Deny, []string{c.Address})
		}
		if c.Address+c.Agent != "" {
			all = append(all, c)
		}
		return nil
	})
	return all, err
}
