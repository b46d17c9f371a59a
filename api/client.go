package api

import (
	"context"
	"net/url"

	"paas/api/rest"
	"paas/cluster"
)

// ClientConfig holds a server's address and the caller's credentials.
type ClientConfig = rest.ClientConfig

// Client implements every interface of Services over HTTP. It is safe for concurrent use.
type Client struct{ rest *rest.Client }

// NewClient returns a client, which connects on first use.
func NewClient(cfg ClientConfig) (*Client, error) {
	c, err := rest.NewClient(cfg)
	if err != nil {
		return nil, err
	}
	return &Client{c}, nil
}

// As returns a client for one page view of another user. See [rest.Client.As].
func (c *Client) As(token cluster.Redacted, source string, lastKnown func(why error)) *Client {
	return &Client{c.rest.As(token, source, lastKnown)}
}

// ServerVersion returns the version in the latest response, or "" if it is unknown.
func (c *Client) ServerVersion() string { return c.rest.ServerVersion() }

// Close closes idle connections.
func (c *Client) Close() { c.rest.Close() }

// appPath builds "/v1/apps/NAME/…" with every part escaped.
func appPath(app cluster.AppName, parts ...string) string {
	return escapedPath("/v1/apps", append([]string{string(app)}, parts...)...)
}

func escapedPath(prefix string, parts ...string) string {
	for _, p := range parts {
		prefix += "/" + url.PathEscape(p)
	}
	return prefix
}

// Services is everything the API offers. *Client satisfies each interface over
// HTTP; package server implements them on the store.
type Services struct {
	Apps         AppService
	AppLists     AppListService
	Processes    ProcessService
	Autoscale    AutoscaleService
	Traffic      TrafficService
	Usage        UsageService
	Metrics      MetricsService
	Alerts       AlertService
	AlertTargets AlertTargetService
	Config       ConfigService
	Releases     ReleaseService
	Deploys      DeployService
	Builds       BuildService
	BuildLists   BuildListService
	Registries   RegistryService
	Logs         LogService
	Output       OutputService
	Drains       DrainService
	Caches       CacheService
	Terminals    TerminalService
	Runs         RunService
	Domains      DomainService
	DomainLists  DomainListService
	Ports        PortService
	Certificates CertificateService
	Volumes      VolumeServices
	Links        LinkService
	Databases    DatabaseService
	Backups      BackupService
	Events       EventService
	Changes      ChangeService
	Nodes        NodeService
	NodeLists    NodeListService
	Tokens       TokenService
	Sessions     SessionService
	Devices      DeviceService
	Factors      FactorService
	Passkeys     PasskeyService
	Users        UserService
	Provider     ProviderService
	SignIn       SignInService
	Access       AccessService
	Joins        JoinService
	Cluster      ClusterService
	Settings     SettingsService
	Disks        DiskService
	Upgrades     ClusterUpgradeService
	Jobs         JobService
	Sources      SourceService
	GitHub       GitHubService
	Credentials  CredentialService
	Reviews      ReviewService
	Projects     ComposeService
}

// Services returns the client as every interface of the API.
func (c *Client) Services() Services {
	return Services{c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c,
		c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c}
}

// Routes lists the server's routes with the right that each demands.
func (c *Client) Routes(ctx context.Context) ([]rest.Route, error) {
	return rest.Call[[]rest.Route](ctx, c.rest, rest.Request{Path: "/v1/routes"})
}
