package api

import (
	"context"
	"net/http"
	"net/url"

	"paas/api/rest"
	"paas/cluster"
)

// AppService creates, renames, shows and destroys apps.
type AppService interface {
	CreateApp(ctx context.Context, in CreateApp) (*AppInfo, error)
	UpdateApp(ctx context.Context, app cluster.AppName, in UpdateApp) (*AppInfo, error)
	// RenameApp gives an app another name. KindConflict if it is taken, or while the app is built,
	// deployed, or runs a one-off command.
	RenameApp(ctx context.Context, app cluster.AppName, in RenameApp) (*AppInfo, error)
	App(ctx context.Context, app cluster.AppName) (*AppInfo, error)
	// DestroyApp returns when nothing of the app is left; confirm must repeat its name.
	DestroyApp(ctx context.Context, app cluster.AppName, confirm cluster.AppName) error
}

// CreateApp asks for a new app. An empty name asks the server for one.
type CreateApp struct {
	Name         cluster.AppName `json:"name,omitempty"`
	DeployBranch string          `json:"deploy_branch,omitempty"`
}

// UpdateApp changes settings; nil fields stay.
type UpdateApp struct {
	DeployBranch *string `json:"deploy_branch,omitempty"`
	// Folder of the source tree that the app lies in, such as "apps/api"; "" takes the
	// setting back.
	Folder *string `json:"folder,omitempty"`
}

// RenameApp names an app anew.
type RenameApp struct {
	Name cluster.AppName `json:"name"`
}

// AppInfo is an app with what people ask about it first.
type AppInfo struct {
	cluster.App
	URL        string              `json:"url"`     // https, with the port if it is not 443
	GitURL     string              `json:"git_url"` // of the smart HTTP remote
	Domains    []cluster.Hostname  `json:"domains"`
	Healthy    int                 `json:"healthy"`            // replicas that pass their check
	Starting   int                 `json:"starting,omitempty"` // replicas that start and have not crashed
	Wanted     int                 `json:"wanted"`
	Deployment *cluster.Deployment `json:"deployment,omitempty"` // the active one
	Release    *cluster.Release    `json:"release,omitempty"`    // the current one
	// WriteError says why the primary of a service does not commit writes. It does not count as healthy then.
	WriteError string `json:"write_error,omitempty"`
	// Warnings name the databases whose connection limit the replicas of linked apps can exceed. Lists omit them.
	Warnings []string `json:"warnings,omitempty"`
	// Build is the newest build while it runs, or if it has failed and no release was made since.
	Build *cluster.Build `json:"build,omitempty"`
	// Last is the newest deployment that has ended.
	Last *cluster.Deployment `json:"last_deployment,omitempty"`
}

// Private reports whether nothing serves URL, because the app is a service of a project that has no web process, or a
// child without a route.
func (a *AppInfo) Private() bool {
	if a.Child != nil {
		return a.URL == string(a.Name.PrivateHost())
	}
	if a.Project == nil || a.Service != nil || a.Release == nil {
		return false
	}
	_, web := a.Release.Processes[cluster.ProcessWeb]
	return !web
}

// OnlyJobs reports whether the current release has jobs, and no process type that runs replicas.
func (a *AppInfo) OnlyJobs() (only bool) {
	if a.Release == nil {
		return false
	}
	for t, p := range a.Release.Processes {
		if p.Job == nil && t != cluster.ProcessRelease {
			return false
		}
		only = only || p.Job != nil
	}
	return only
}

type createAppInput struct{ Body CreateApp }

type updateAppInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body UpdateApp
}

type renameAppInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body RenameApp
}

type destroyAppInput struct {
	App     cluster.AppName `path:"app" doc:"The app's name"`
	Confirm cluster.AppName `query:"confirm" required:"true" doc:"The app's name, as confirmation"`
}

func addAppRoutes(t *rest.Table, s AppService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps", Name: "create-app",
		Summary: "Create an app", Rule: rest.OnCluster(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *createAppInput) (*AppInfo, error) { return s.CreateApp(ctx, in.Body) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}", Name: "show-app",
		Summary: "Show an app", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) (*AppInfo, error) { return s.App(ctx, in.App) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/apps/{app}", Name: "update-app",
		Summary: "Change an app's settings", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *updateAppInput) (*AppInfo, error) {
		return s.UpdateApp(ctx, in.App, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/rename", Name: "rename-app",
		Summary: "Rename an app", Rule: rest.OnApp(cluster.RoleOperator),
	}, func(ctx context.Context, in *renameAppInput) (*AppInfo, error) {
		return s.RenameApp(ctx, in.App, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/apps/{app}", Name: "destroy-app",
		Summary: "Destroy an app and all its resources", Rule: rest.OnApp(cluster.RoleOperator),
	}, func(ctx context.Context, in *destroyAppInput) error {
		return s.DestroyApp(ctx, in.App, in.Confirm)
	})
}

func (c *Client) CreateApp(ctx context.Context, in CreateApp) (*AppInfo, error) {
	return rest.Call[*AppInfo](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/apps", Body: in})
}

func (c *Client) UpdateApp(ctx context.Context, app cluster.AppName, in UpdateApp) (*AppInfo, error) {
	return rest.Call[*AppInfo](ctx, c.rest, rest.Request{Method: http.MethodPatch, Path: appPath(app), Body: in})
}

func (c *Client) RenameApp(ctx context.Context, app cluster.AppName, in RenameApp) (*AppInfo, error) {
	return rest.Call[*AppInfo](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: appPath(app, "rename"), Body: in})
}

func (c *Client) App(ctx context.Context, app cluster.AppName) (*AppInfo, error) {
	return rest.Call[*AppInfo](ctx, c.rest, rest.Request{Path: appPath(app)})
}

func (c *Client) DestroyApp(ctx context.Context, app, confirm cluster.AppName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: appPath(app),
		Query: url.Values{"confirm": {string(confirm)}}, Timeout: rest.LongTimeout})
}

// ConfigService reads and changes config variables. Values are write-only in
// every list; ConfigValue and ConfigValues are the audited ways to read them.
type ConfigService interface {
	Config(ctx context.Context, app cluster.AppName) (*ConfigList, error)
	// ConfigValue reveals one value; it makes an audit event.
	ConfigValue(ctx context.Context, app cluster.AppName, key string) (*ConfigValue, error)
	// ConfigValues reveals all values by their keys; it makes one audit event.
	ConfigValues(ctx context.Context, app cluster.AppName) (map[string]string, error)
	// ChangeConfig returns the deployment that carries the change, if there is one.
	ChangeConfig(ctx context.Context, app cluster.AppName, in ChangeConfig) (*DeployResult, error)
}

// ConfigList names an app's config variables.
type ConfigList struct {
	App  cluster.AppName `json:"app"`
	Keys []ConfigKey     `json:"keys"` // sorted
}

// ConfigKey is a config variable without its value.
type ConfigKey struct {
	Key string `json:"key"`
	// Since is the release that first carried this value; 0 if none did yet.
	Since cluster.ReleaseVersion `json:"since"`
}

// ConfigValue is a revealed variable.
type ConfigValue struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// ChangeConfig sets and unsets variables in one release.
type ChangeConfig struct {
	Set   map[string]cluster.Redacted `json:"set,omitempty"`
	Unset []string                    `json:"unset,omitempty"`
}

type configKeyInput struct {
	App cluster.AppName `path:"app" doc:"The app's name"`
	Key string          `path:"key" doc:"The variable's name"`
}

type changeConfigInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body ChangeConfig
}

func addConfigRoutes(t *rest.Table, s ConfigService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/config", Name: "list-config",
		Summary: "List environment variables, without values", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) (*ConfigList, error) { return s.Config(ctx, in.App) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/config/{key}", Name: "reveal-config",
		Summary: "Reveal an environment variable (audited)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *configKeyInput) (*ConfigValue, error) {
		return s.ConfigValue(ctx, in.App, in.Key)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/environment", Name: "export-config",
		Summary: "Reveal all environment variables (audited)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *inApp) (map[string]string, error) {
		return s.ConfigValues(ctx, in.App)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/apps/{app}/config", Name: "change-config",
		Summary: "Set and unset environment variables in one release", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *changeConfigInput) (*DeployResult, error) {
		return s.ChangeConfig(ctx, in.App, in.Body)
	})
}

func (c *Client) Config(ctx context.Context, app cluster.AppName) (*ConfigList, error) {
	return rest.Call[*ConfigList](ctx, c.rest, rest.Request{Path: appPath(app, "config")})
}

func (c *Client) ConfigValue(ctx context.Context, app cluster.AppName, key string) (*ConfigValue, error) {
	return rest.Call[*ConfigValue](ctx, c.rest, rest.Request{Path: appPath(app, "config", key)})
}

func (c *Client) ConfigValues(ctx context.Context, app cluster.AppName) (map[string]string, error) {
	return rest.Call[map[string]string](ctx, c.rest, rest.Request{Path: appPath(app, "environment")})
}

func (c *Client) ChangeConfig(ctx context.Context, app cluster.AppName, in ChangeConfig) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPatch, Path: appPath(app, "config"), Body: in, Timeout: rest.LongTimeout,
	})
}
