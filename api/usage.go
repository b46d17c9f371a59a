package api

import (
	"context"
	"time"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// UsageService reports the current load of hosts and apps.
type UsageService interface {
	// Usage returns the apps that the caller may see, or only app if it is not "". Hosts are included if the caller may
	// see the whole cluster.
	Usage(ctx context.Context, app cluster.AppName) (*Usage, error)
}

// Usage holds averages over the last few seconds. Items without metrics are omitted.
type Usage struct {
	Hosts    []HostUsage       `json:"hosts,omitempty"`    // the busiest first
	Apps     []AppUsage        `json:"apps,omitempty"`     // likewise
	Replicas []ReplicaUsageNow `json:"replicas,omitempty"` // likewise
}

// HostUsage describes the load of a machine, other programs included.
type HostUsage struct {
	Name          string  `json:"name"`
	Zone          string  `json:"zone"`
	CPUPercent    float64 `json:"cpu_percent"`
	MemoryPercent float64 `json:"memory_percent"`
	Replicas      int     `json:"replicas"`
}

// AppUsage sums up the resource use and the requests of an app's replicas.
type AppUsage struct {
	App         cluster.AppName `json:"app"`
	Replicas    int             `json:"replicas"`
	CPUMilli    int64           `json:"cpu_milli"`
	MemoryBytes int64           `json:"memory_bytes"`
	Requests    float64         `json:"rps"`
	InFlight    float64         `json:"in_flight"`
	P95         time.Duration   `json:"p95_ns"` // time to the start of a response; 0 without requests
}

// ReplicaUsageNow is the resource use of one replica.
type ReplicaUsageNow struct {
	App         cluster.AppName `json:"app"`
	Instance    string          `json:"instance"`
	Node        string          `json:"node_name"`
	CPUMilli    int64           `json:"cpu_milli"`
	MemoryBytes int64           `json:"memory_bytes"`
	LimitBytes  int64           `json:"limit_bytes,omitempty"`
}

type usageInput struct {
	App    cluster.AppName `query:"app" doc:"Filter by app"`
	Limit  int             `query:"limit" minimum:"1" maximum:"1000" doc:"Only this many of the busiest nodes, apps and replicas"`
	Search string          `query:"search" maxLength:"200" doc:"Words that the name of each node or app must contain, in any case"`
}

// apply returns the part of u that the limit and the search select. Usage has no cursor, because its order changes
// from second to second.
func (in *usageInput) apply(u *Usage) *Usage {
	if u == nil || in.Limit == 0 && in.Search == "" {
		return u
	}
	matches := paging.Query{Search: in.Search}.Matcher()
	return &Usage{
		Hosts:    firstMatches(u.Hosts, in.Limit, func(h *HostUsage) bool { return matches(h.Name) }),
		Apps:     firstMatches(u.Apps, in.Limit, func(a *AppUsage) bool { return matches(string(a.App)) }),
		Replicas: firstMatches(u.Replicas, in.Limit, func(r *ReplicaUsageNow) bool { return matches(string(r.App), r.Node) }),
	}
}

// firstMatches returns up to limit elements that match, or all of them if limit is 0.
func firstMatches[T any](all []T, limit int, match func(*T) bool) (found []T) {
	for i := 0; i < len(all) && (limit == 0 || len(found) < limit); i++ {
		if match(&all[i]) {
			found = append(found, all[i])
		}
	}
	return found
}

var getUsageRoute = rest.Declare[usageInput, *Usage]("GET /v1/usage", "get-usage",
	"Show current resource usage of nodes, apps and replicas", rest.Filtered(cluster.RoleViewer))

func addUsageRoutes(t *rest.Table, s UsageService) {
	rest.Handle(t, getUsageRoute, func(ctx context.Context, in *usageInput) (*Usage, error) {
		if err := paging.ValidateText("search", in.Search); err != nil {
			return nil, err
		}
		u, err := s.Usage(ctx, in.App)
		return in.apply(u), err
	})
}

func (c *Client) Usage(ctx context.Context, app cluster.AppName) (*Usage, error) {
	return getUsageRoute.Call(ctx, c.rest, usageInput{App: app})
}
