package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// ProcessService shows and changes what runs.
type ProcessService interface {
	// Processes lists the app's allocations and the quantities wanted.
	Processes(ctx context.Context, app cluster.AppName) (*ProcessList, error)
	// Scale changes quantities. It is refused with KindUnplaceable, and changes
	// nothing, when the replicas would not fit.
	Scale(ctx context.Context, app cluster.AppName, in Scale) (*ProcessList, error)
	Restart(ctx context.Context, app cluster.AppName, in Restart) error
	// Stop ends replicas and keeps their number, or starts them again.
	Stop(ctx context.Context, app cluster.AppName, in Stop) (*ProcessList, error)
	// AdjustProcess changes the size or health check of a process type. It returns the deployment that carries the
	// change, if there is one.
	AdjustProcess(ctx context.Context, app cluster.AppName, t cluster.ProcessType, in AdjustProcess) (*DeployResult, error)
	// Settle reports progress until the replicas of the given types match their desired state, or ctx ends; no types
	// means all. It does not wait for replicas to stop on a node that is down.
	Settle(ctx context.Context, app cluster.AppName, types []cluster.ProcessType, report func(Progress)) error
}

// ProcessList is what runs and what should.
type ProcessList struct {
	App         cluster.AppName                     `json:"app"`
	Release     cluster.ReleaseVersion              `json:"release"`
	Formation   map[cluster.ProcessType]int         `json:"formation"`
	Processes   map[cluster.ProcessType]ProcessInfo `json:"processes"`
	Allocations []AllocationInfo                    `json:"allocations"`
	// Unplaced are the replicas that should be started and fit nowhere, and why.
	Unplaced []cluster.Unplaced `json:"unplaced,omitempty"`
	// Maintenance is there while visitors get a page in place of the app.
	Maintenance *cluster.Maintenance `json:"maintenance,omitempty"`
	Index       uint64               `json:"index"`
}

// ProcessInfo is a process type of the current release.
type ProcessInfo struct {
	cluster.Process
	Quantity int `json:"quantity"`
	// Stopped says that there is no replica until the type is started; then there are Quantity.
	Stopped bool `json:"stopped,omitempty"`
	// Asleep says that there is no replica until the next request starts one.
	Asleep bool `json:"asleep,omitempty"`
}

// AllocationInfo is an allocation with its node's name.
type AllocationInfo struct {
	cluster.Allocation
	Instance string `json:"instance"`
	NodeName string `json:"node_name"`
	Zone     string `json:"zone"`
	// SilentSince is zero unless the replica takes requests and answers none, not even
	// a router's ping: since when. Routers ask it only when there is no other; nobody ends it.
	SilentSince time.Time `json:"silent_since,omitzero"`
	// NodeDown is set if the replica has not ended and its node is down or removed. Observed is then the node's last report.
	NodeDown bool `json:"node_down,omitempty"`
}

// Healthy reports whether the replica passes its health check on a node that is up.
func (a *AllocationInfo) Healthy() bool {
	return a.Observed.State == cluster.AllocationHealthy && !a.NodeDown
}

// StateUnknown reports whether the replica should run, but its node cannot report on it.
func (a *AllocationInfo) StateUnknown() bool { return a.NodeDown && a.Desired == cluster.DesiredRun }

// StateReason explains the replica's state. It may be empty.
func (a *AllocationInfo) StateReason() string {
	if a.NodeDown {
		return "its node is down"
	}
	return a.Observed.Reason
}

// Scale changes the quantities of process types.
type Scale struct {
	Changes []ScaleChange `json:"changes"`
}

// Types are the process types that it changes, sorted.
func (s Scale) Types() []cluster.ProcessType {
	var types []cluster.ProcessType
	for _, c := range s.Changes {
		types = append(types, c.Type)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// ScaleChange sets (Relative false) or adds to a quantity.
type ScaleChange struct {
	Type     cluster.ProcessType `json:"type"`
	Quantity int                 `json:"quantity"`
	Relative bool                `json:"relative,omitempty"`
}

// Restart replaces replicas one surge at a time; no types means all.
type Restart struct {
	Types []cluster.ProcessType `json:"types,omitempty"`
}

// Stop stops process types, or starts them; no types means all.
type Stop struct {
	Types []cluster.ProcessType `json:"types,omitempty"`
	Start bool                  `json:"start,omitempty" doc:"Start the process types with their previous replica counts"`
}

// AdjustProcess changes settings of a process type. Zero fields keep their values.
type AdjustProcess struct {
	MemoryBytes int64        `json:"memory_bytes,omitempty" minimum:"0" maximum:"4398046511104"`
	CPUMilli    int64        `json:"cpu_milli,omitempty" minimum:"0" maximum:"1000000"`
	Check       *AdjustCheck `json:"check,omitempty"`
}

// AdjustCheck changes a health check. Zero fields keep their values; a Path implies an HTTP check.
type AdjustCheck struct {
	Kind     *cluster.CheckKind `json:"kind,omitempty"`
	Path     string             `json:"path,omitempty"`
	Boot     time.Duration      `json:"boot_ns,omitempty"`
	Interval time.Duration      `json:"interval_ns,omitempty"`
	Timeout  time.Duration      `json:"timeout_ns,omitempty"`
	Failures int                `json:"failures,omitempty" minimum:"0" maximum:"1000"`
}

type adjustInput struct {
	App  cluster.AppName     `path:"app" doc:"The app's name"`
	Type cluster.ProcessType `path:"type" doc:"The process type"`
	Body AdjustProcess
}

type stopInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Stop
}

type scaleInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Scale
}

type restartInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Restart
}

type settleInput struct {
	App   cluster.AppName       `path:"app" doc:"The app's name"`
	Types []cluster.ProcessType `query:"type,explode" maxItems:"100" doc:"Process types to wait for; by default all"`
}

func addProcessRoutes(t *rest.Table, s ProcessService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/processes", Name: "list-processes",
		Summary: "Show running and desired replicas", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) (*ProcessList, error) { return s.Processes(ctx, in.App) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/scale", Name: "scale",
		Summary: "Scale process types", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *scaleInput) (*ProcessList, error) {
		return s.Scale(ctx, in.App, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/restart", Name: "restart",
		Summary: "Restart replicas with a rolling replacement", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *restartInput) error { return s.Restart(ctx, in.App, in.Body) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/stop", Name: "stop",
		Summary: "Stop or start process types", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *stopInput) (*ProcessList, error) { return s.Stop(ctx, in.App, in.Body) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/apps/{app}/processes/{type}", Name: "adjust-process",
		Summary: "Change the memory, CPU or health check of a process type in a new release",
		Rule:    rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *adjustInput) (*DeployResult, error) {
		return s.AdjustProcess(ctx, in.App, in.Type, in.Body)
	})
	// Progress quotes the output of replicas that failed, so reading is not enough.
	rest.Stream(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/settle", Name: "settle",
		Summary: "Follow replicas until they match the desired state", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *settleInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return nil, s.Settle(ctx, in.App, in.Types, report)
		})
	})
}

func (c *Client) Processes(ctx context.Context, app cluster.AppName) (*ProcessList, error) {
	return rest.Call[*ProcessList](ctx, c.rest, rest.Request{Path: appPath(app, "processes")})
}

func (c *Client) Scale(ctx context.Context, app cluster.AppName, in Scale) (*ProcessList, error) {
	return rest.Call[*ProcessList](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "scale"), Body: in,
	})
}

func (c *Client) Restart(ctx context.Context, app cluster.AppName, in Restart) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "restart"), Body: in})
}

func (c *Client) Stop(ctx context.Context, app cluster.AppName, in Stop) (*ProcessList, error) {
	return rest.Call[*ProcessList](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "stop"), Body: in,
	})
}

func (c *Client) AdjustProcess(ctx context.Context, app cluster.AppName, t cluster.ProcessType, in AdjustProcess) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPatch, Path: appPath(app, "processes", string(t)), Body: in,
	})
}

func (c *Client) Settle(ctx context.Context, app cluster.AppName, types []cluster.ProcessType, report func(Progress)) error {
	q := url.Values{}
	for _, t := range types {
		q.Add("type", string(t))
	}
	_, err := c.progress(ctx, rest.Request{Path: appPath(app, "settle"), Query: q}, report)
	return err
}

// AutoscaleService manages autoscaling policies.
type AutoscaleService interface {
	// Autoscales lists the autoscaled process types of an app.
	Autoscales(ctx context.Context, app cluster.AppName) ([]AutoscaleInfo, error)
	// SetAutoscale replaces the policy of a process type.
	SetAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType,
		policy cluster.Autoscale) (*AutoscaleInfo, error)
	// EndAutoscale removes the policy and keeps the current number of replicas.
	EndAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType) error
}

// AutoscaleInfo is the policy and status of an autoscaled process type.
type AutoscaleInfo struct {
	Type cluster.ProcessType `json:"type"`
	cluster.Autoscale
	// Replicas is the number wanted now, and Why the reason for it, with numbers.
	Replicas int    `json:"replicas"`
	Why      string `json:"why"`
}

type autoscaleInput struct {
	App  cluster.AppName     `path:"app" doc:"The app's name"`
	Type cluster.ProcessType `path:"type" doc:"The process type"`
}

type setAutoscaleInput struct {
	App  cluster.AppName     `path:"app" doc:"The app's name"`
	Type cluster.ProcessType `path:"type" doc:"The process type"`
	Body cluster.Autoscale
}

func addAutoscaleRoutes(t *rest.Table, s AutoscaleService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/autoscale", Name: "list-autoscale",
		Summary: "Show autoscaling settings and the reason for each replica count", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) ([]AutoscaleInfo, error) { return list(s.Autoscales(ctx, in.App)) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/apps/{app}/autoscale/{type}", Name: "set-autoscale",
		Summary: "Enable autoscaling for a process type", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *setAutoscaleInput) (*AutoscaleInfo, error) {
		return s.SetAutoscale(ctx, in.App, in.Type, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/apps/{app}/autoscale/{type}", Name: "end-autoscale",
		Summary: "Disable autoscaling for a process type", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *autoscaleInput) error { return s.EndAutoscale(ctx, in.App, in.Type) })
}

func (c *Client) Autoscales(ctx context.Context, app cluster.AppName) ([]AutoscaleInfo, error) {
	return rest.Call[[]AutoscaleInfo](ctx, c.rest, rest.Request{Path: appPath(app, "autoscale")})
}

func (c *Client) SetAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType,
	policy cluster.Autoscale) (*AutoscaleInfo, error) {
	return rest.Call[*AutoscaleInfo](ctx, c.rest, rest.Request{
		Method: http.MethodPut, Path: appPath(app, "autoscale", string(t)), Body: policy,
	})
}

func (c *Client) EndAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: appPath(app, "autoscale", string(t))})
}
