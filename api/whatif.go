package api

import (
	"context"
	"strings"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// WhatIfService predicts the effects of losses and of growth.
type WhatIfService interface {
	// WhatIf changes nothing. Its result describes all nodes and apps. It returns KindInvalid for a malformed
	// query, KindNotFound for an unknown node, zone or app, and the errors of a scale that would be refused.
	WhatIf(ctx context.Context, q WhatIfQuery) (*WhatIf, error)
}

// WhatIfQuery is a scenario. Nodes are added and apps are scaled before the loss.
type WhatIfQuery struct {
	Lose  []string `query:"lose" doc:"node=NAME or zone=NAME, which all fail together; by default the worst node and the worst zone"`
	Add   []string `query:"add" doc:"New nodes, as KEY=VALUE separated by spaces; the keys are count, zone, memory, role and like"`
	Scale []string `query:"scale" doc:"APP=COUNT or APP/PROCESS=COUNT"`
}

// WhatIf is the prediction for a scenario.
type WhatIf struct {
	At       time.Time        `json:"at" doc:"The time of the state that was used"`
	Capacity CapacityForecast `json:"capacity" doc:"The cluster before the loss"`
	Losses   []LossForecast   `json:"losses,omitempty"`
	Bucket   *BucketForecast  `json:"bucket,omitempty" doc:"Set if a loss leaves no server"`
	Advice   []WhatIfAdvice   `json:"advice,omitempty"`
}

// CapacityForecast describes the cluster with the added nodes and the scaled apps.
type CapacityForecast struct {
	Nodes        int               `json:"nodes"`
	Added        []string          `json:"added,omitempty" doc:"Descriptions of the added nodes"`
	FreeBytes    int64             `json:"free_bytes" doc:"Unreserved memory of the nodes that accept replicas"`
	MissingBytes int64             `json:"missing_bytes" doc:"Memory of the replicas that find no node"`
	Processes    []ProcessForecast `json:"processes,omitempty" doc:"Those that were scaled, or lack replicas"`
}

// ProcessForecast counts the replicas of a process type.
type ProcessForecast struct {
	App     cluster.AppName     `json:"app"`
	Type    cluster.ProcessType `json:"type"`
	Wanted  int                 `json:"wanted"`
	Running int                 `json:"running"`
	Missing []int               `json:"missing,omitempty" doc:"The slots without a replica: 3 means web.3"`
	Reason  string              `json:"reason,omitempty" doc:"Why they have none"`
}

// LossForecast describes the cluster after it has reacted to a loss.
type LossForecast struct {
	Title        string             `json:"title" doc:"The lost nodes, such as: zone b"`
	Worst        cluster.LossKind   `json:"worst,omitempty" enum:"node,zone" doc:"Set if it was chosen as the worst of its kind"`
	Untried      int                `json:"untried,omitempty" doc:"Losses of that kind that were neither tried nor ruled out"`
	Survives     bool               `json:"survives" doc:"The quorum, a router and all permanent apps and databases remain or recover"`
	Summary      string             `json:"summary"`
	Roles        RolesForecast      `json:"roles"`
	Visitors     *VisitorForecast   `json:"visitors,omitempty" doc:"Set if some routers are lost, but not all"`
	MissingBytes int64              `json:"missing_bytes" doc:"Memory of the lost replicas that could move, but find no node"`
	Apps         []AppForecast      `json:"apps,omitempty" doc:"The affected apps, the worst first"`
	Databases    []AppForecast      `json:"databases,omitempty" doc:"All databases, the worst first"`
	Data         []RecoveryForecast `json:"data,omitempty" doc:"The lost volumes that no standby replaces"`
}

// RolesForecast counts the voting servers and the routers, and those of them that are up after a loss.
type RolesForecast struct {
	Servers     int  `json:"servers"`
	ServersLeft int  `json:"servers_left"`
	Quorum      bool `json:"quorum"`
	Routers     int  `json:"routers"`
	RoutersLeft int  `json:"routers_left"`
}

// LossEffect is the consequence of a loss for an app or a database.
type LossEffect string

// The effects, the worst first.
const (
	LossStops       LossEffect = "stops"
	LossUnreachable LossEffect = "unreachable" // it runs, but no router is left
	LossShrinks     LossEffect = "shrinks"
	LossDegraded    LossEffect = "degraded" // it lacks a job, or a linked app or cache
	LossRestarts    LossEffect = "restarts" // a process has no replica until it has started elsewhere
	LossFailsOver   LossEffect = "fails-over"
	LossRecovers    LossEffect = "recovers" // it keeps serving while replicas are replaced
	LossSurvives    LossEffect = "survives"
)

// Lasts reports whether the effect is harm that only an operator, or the return of the nodes, ends.
func (e LossEffect) Lasts() bool {
	return e == LossStops || e == LossUnreachable || e == LossShrinks || e == LossDegraded
}

// AppForecast is the effect of a loss on an app or a database.
type AppForecast struct {
	Name      cluster.AppName   `json:"name"`
	Effect    LossEffect        `json:"effect" enum:"stops,unreachable,shrinks,degraded,restarts,fails-over,recovers,survives"`
	Reason    string            `json:"reason"`
	Temporary bool              `json:"temporary,omitempty"`
	Processes []ProcessForecast `json:"processes,omitempty" doc:"Those that lose or gain replicas"`
}

// RecoveryForecast describes the newest backup of a volume that remains after a loss.
type RecoveryForecast struct {
	App     cluster.AppName    `json:"app"`
	Volume  cluster.VolumeName `json:"volume"`
	Until   time.Time          `json:"until,omitzero" required:"false" doc:"The last moment that can be restored; absent without a backup"`
	Bytes   int64              `json:"bytes,omitempty" doc:"The size of all remaining backups"`
	Unknown bool               `json:"unknown,omitempty" doc:"The backups have not been listed"`
	Text    string             `json:"text"`
}

// BucketForecast describes what a new cluster could restore.
type BucketForecast struct {
	Set     bool               `json:"set"`
	URL     string             `json:"url,omitempty" doc:"Only for owners"`
	Key     cluster.KeyStatus  `json:"key,omitempty" enum:"read,unread" doc:"Only for owners; absent if it is unknown"`
	KeyText string             `json:"key_text,omitempty"`
	StateAt time.Time          `json:"state_at,omitzero" required:"false" doc:"The newest backup of the cluster state"`
	State   string             `json:"state_text"`
	Data    []RecoveryForecast `json:"data,omitempty"`
}

// WhatIfAdvice is a step that makes a loss less harmful.
type WhatIfAdvice struct {
	ID      string          `json:"id" doc:"A stable name of the kind of step"`
	App     cluster.AppName `json:"app,omitempty" doc:"The first app that needs it"`
	Text    string          `json:"text"`
	Command string          `json:"command" doc:"Words in capitals are placeholders"`
}

var whatIfRoute = rest.Declare[WhatIfQuery, *WhatIf]("GET /v1/what-if", "what-if",
	"Predict the effects of lost nodes, new nodes and scaling", rest.OnCluster(cluster.RoleViewer))

func addWhatIfRoutes(t *rest.Table, s WhatIfService) {
	rest.Handle(t, whatIfRoute, func(ctx context.Context, q *WhatIfQuery) (*WhatIf, error) { return s.WhatIf(ctx, *q) })
}

func (c *Client) WhatIf(ctx context.Context, q WhatIfQuery) (*WhatIf, error) {
	var add []string
	for _, nodes := range q.Add { // in a URL, commas separate the items of the list
		add = append(add, strings.ReplaceAll(nodes, ",", " "))
	}
	q.Add = add
	return whatIfRoute.Call(ctx, c.rest, q)
}
