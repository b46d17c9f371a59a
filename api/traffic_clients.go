package api

import (
	"context"
	"fmt"
	"strconv"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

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
