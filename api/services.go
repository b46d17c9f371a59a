package api

import (
	"context"

	"paas/cluster"
)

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
	Upgrades     ClusterUpgradeService
	Jobs         JobService
	Sources      SourceService
	GitHub       GitHubService
	Credentials  CredentialService
	Reviews      ReviewService
	Projects     ComposeService
}

// As returns a client that uses another token and shares c's connections. source is the address of the user it acts
// for; only a server in the same process trusts it. readStale replaces ClientConfig.LastKnown. The client is meant for
// one page view: once a request has found no leader, later requests do not wait for one.
func (c *Client) As(token cluster.Redacted, source string, lastKnown func(why error)) *Client {
	other := *c
	other.config.Token, other.config.LastKnown, other.source, other.outage = token, lastKnown, source, &outage{}
	return &other
}

// Services returns the client as every interface of the API.
func (c *Client) Services() Services {
	return Services{c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c,
		c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c, c}
}

// Close closes idle connections.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	c.upgrade.CloseIdleConnections()
}

// Routes lists the server's routes with the right that each demands.
func (c *Client) Routes(ctx context.Context) ([]Route, error) {
	return call[[]Route](ctx, c, request{path: "/v1/routes"})
}
