package api

import (
	"context"
	"net/http"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// DatabaseService creates and changes database services. A service is an app with AppInfo.Service: the routes of apps
// list it, show its logs, rebuild it on a newer image and destroy it.
type DatabaseService interface {
	// CreateService returns when the database accepts connections. If it never starts, nothing is left behind.
	CreateService(ctx context.Context, in CreateService, report func(Progress)) (*DeployResult, error)
	// ScaleService restarts a service with another plan or connection limit. The result has no release if it has those.
	ScaleService(ctx context.Context, name cluster.AppName, in ScaleService) (*DeployResult, error)
	// ServiceURL returns the URL with the password, and records an audit event.
	ServiceURL(ctx context.Context, name cluster.AppName) (*ServiceURL, error)
	// RotatePassword adds a password, releases the linked apps with it, and revokes the old one. A second call
	// completes an interrupted rotation.
	RotatePassword(ctx context.Context, name cluster.AppName, report func(Progress)) (*DeployResult, error)
	// ChangeStandby returns when the standby is in sync, is removed, or has taken over.
	ChangeStandby(ctx context.Context, name cluster.AppName, in ChangeStandby, report func(Progress)) (*DeployResult, error)
	// UpgradeService performs one step of a major version upgrade, or restarts the service with further extensions.
	UpgradeService(ctx context.Context, name cluster.AppName, in UpgradeService, report func(Progress)) (*DeployResult, error)
}

// CreateService describes a new service. Version and Plan have defaults. Reuse takes the volume
// that a destroyed service of the same name, kind and version left.
type CreateService struct {
	Name    cluster.AppName `json:"name"`
	Kind    string          `json:"kind,omitempty"`
	Version string          `json:"version,omitempty"`
	Plan    string          `json:"plan,omitempty"`
	Reuse   bool            `json:"reuse,omitempty"`
	Node    string          `json:"node,omitempty" doc:"Name or ID of the node that stores the data"`
	Cache   bool            `json:"cache,omitempty" doc:"Evict old data when full, and disable backups"`
	Standby bool            `json:"standby,omitempty"`
	Sync    bool            `json:"sync,omitempty" doc:"Add a synchronous standby"`
	From    cluster.AppName `json:"from,omitempty" doc:"Database whose backups to restore; determines the kind and version"`
	To      time.Time       `json:"to,omitzero" required:"false" doc:"Point in time to restore; by default the latest"`

	Extensions  []string `json:"extensions,omitempty" maxItems:"20" doc:"Extensions to install: pgvector, postgis"`
	Connections int      `json:"connections,omitempty" doc:"Connection limit; by default that of the plan"`

	// Parent is the review app or test app that the database belongs to. Only the server sets it.
	Parent cluster.AppName `json:"-"`
	// Project is the Compose service that the database is. Only the server sets it.
	Project *cluster.ProjectMember `json:"-"`
}

// ServiceURL holds a password.
type ServiceURL struct {
	URL string `json:"url"`
}

// The actions of ChangeStandby and UpgradeService.
const (
	StandbyAsync    = "async"
	StandbySync     = "sync"
	StandbyOff      = "off"
	StandbyFailOver = "fail-over"
	StandbyPause    = "pause"
	StandbyResume   = "resume"
	UpgradeBegin    = "begin"
	UpgradeSwitch   = "switch"
	UpgradeFinish   = "finish"
	UpgradeExtend   = "extend"
)

// ChangeStandby adds, changes or removes a standby, lets it take over, or pauses automatic failover.
type ChangeStandby struct {
	Action     string `json:"action" enum:"async,sync,off,fail-over,pause,resume"`
	Node       string `json:"node,omitempty" doc:"Name or ID of the node for a new standby"`
	AcceptLoss bool   `json:"accept_loss,omitempty" doc:"Fail over to a standby that is not in sync, or remove one that may have the latest data"`
}

// UpgradeService copies a service to a new one that replicates it, switches which of the two serves, or separates them.
type UpgradeService struct {
	Action  string          `json:"action" enum:"begin,switch,finish,extend"`
	Version string          `json:"version,omitempty"`
	Name    cluster.AppName `json:"name,omitempty" doc:"Name of the new database; defaults to NAME-VERSION"`

	Extensions []string `json:"extensions,omitempty" maxItems:"20" doc:"Extensions to add with the action extend"`
}

// ScaleService names a plan, a connection limit, or both.
type ScaleService struct {
	Plan        string `json:"plan,omitempty"`
	Connections *int   `json:"connections,omitempty" doc:"Connection limit; 0 restores that of the plan"`
}

type createServiceInput struct{ Body CreateService }

type scaleServiceInput struct {
	App  cluster.AppName `path:"app" doc:"The database's name"`
	Body ScaleService
}

// RotatePassword has no options.
type RotatePassword struct{}

type rotateInput struct {
	App  cluster.AppName `path:"app" doc:"The database's name"`
	Body RotatePassword
}

type standbyInput struct {
	App  cluster.AppName `path:"app" doc:"The name of the app or database"`
	Body ChangeStandby
}

type upgradeInput struct {
	App  cluster.AppName `path:"app" doc:"The name of the app or database"`
	Body UpgradeService
}

func addDatabaseRoutes(t *rest.Table, s DatabaseService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/service-url", Name: "reveal-service-url",
		Summary: "Show a database's URL, including the password", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *inApp) (*ServiceURL, error) {
		return s.ServiceURL(ctx, in.App)
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/password", Name: "rotate-password",
		Summary: "Rotate a database's password and update linked apps", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *rotateInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.RotatePassword(ctx, in.App, report) })
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/standby", Name: "change-standby",
		Summary: "Add, change or remove a standby, or fail over", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *standbyInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.ChangeStandby(ctx, in.App, in.Body, report)
		})
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/upgrade", Name: "upgrade-service",
		Summary: "Run one step of a major version upgrade, or add extensions", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *upgradeInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.UpgradeService(ctx, in.App, in.Body, report)
		})
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/services", Name: "create-service",
		Summary: "Create and start a database", Rule: rest.OnCluster(cluster.RoleDeveloper),
	}, rest.NDJSON,
		func(ctx context.Context, in *createServiceInput, w *rest.StreamWriter) error {
			return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.CreateService(ctx, in.Body, report) })
		})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/plan", Name: "scale-service",
		Summary: "Change a database's plan or connection limit", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *scaleServiceInput) (*DeployResult, error) {
		return s.ScaleService(ctx, in.App, in.Body)
	})
}

func (c *Client) CreateService(ctx context.Context, in CreateService, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: "/v1/services", Body: in}, report)
}

func (c *Client) ScaleService(ctx context.Context, name cluster.AppName, in ScaleService) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(name, "plan"), Body: in,
	})
}

func (c *Client) ServiceURL(ctx context.Context, name cluster.AppName) (*ServiceURL, error) {
	return rest.Call[*ServiceURL](ctx, c.rest, rest.Request{Path: appPath(name, "service-url")})
}

func (c *Client) RotatePassword(ctx context.Context, name cluster.AppName, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{
		Method: http.MethodPost, Path: appPath(name, "password"), Body: RotatePassword{},
	}, report)
}

func (c *Client) ChangeStandby(ctx context.Context, name cluster.AppName, in ChangeStandby,
	report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(name, "standby"), Body: in}, report)
}

func (c *Client) UpgradeService(ctx context.Context, name cluster.AppName, in UpgradeService,
	report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(name, "upgrade"), Body: in}, report)
}

// LinkService lets apps connect to other apps and to services. An app's links are part of AppInfo.
type LinkService interface {
	// Link creates a release that sets a config variable to the other app's private URL. The caller must be a developer
	// of both. It returns KindConflict if the app uses the variable for something else.
	Link(ctx context.Context, app cluster.AppName, in CreateLink) (*DeployResult, error)
	// Unlink blocks new connections as soon as the hosts learn of it, and removes the variable in a release.
	Unlink(ctx context.Context, app, to cluster.AppName) (*DeployResult, error)
}

// CreateLink names the app or service to link to. An empty Variable defaults to the link's current variable, then to
// the variable of the service's kind, then to NAME_URL. Replace overwrites the variable if the app uses it for
// something else.
type CreateLink struct {
	To       cluster.AppName `json:"to"`
	Variable string          `json:"variable,omitempty"`
	Replace  bool            `json:"replace,omitempty"`

	Databases []string `json:"databases,omitempty" doc:"For each NAME, create the database app_NAME and set NAME_DATABASE_URL"`
}

type createLinkInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body CreateLink
}

type removeLinkInput struct {
	App cluster.AppName `path:"app" doc:"The app's name"`
	To  cluster.AppName `path:"to" doc:"The name of the linked app or database"`
}

func addLinkRoutes(t *rest.Table, s LinkService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/links", Name: "link",
		Summary: "Link an app to another app or a database", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *createLinkInput) (*DeployResult, error) {
		return s.Link(ctx, in.App, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/apps/{app}/links/{to}", Name: "unlink",
		Summary: "Remove a link", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *removeLinkInput) (*DeployResult, error) {
		return s.Unlink(ctx, in.App, in.To)
	})
}

func (c *Client) Link(ctx context.Context, app cluster.AppName, in CreateLink) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "links"), Body: in,
	})
}

func (c *Client) Unlink(ctx context.Context, app, to cluster.AppName) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodDelete, Path: appPath(app, "links", string(to)),
	})
}
