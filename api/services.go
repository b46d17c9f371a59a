package api

// Services is everything the API offers. *Client satisfies each interface over
// HTTP; package server implements them on the store.
type Services struct {
	Apps         AppService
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
	Logs         LogService
	Output       OutputService
	Drains       DrainService
	Caches       CacheService
	Terminals    TerminalService
	Runs         RunService
	Domains      DomainService
	Certificates CertificateService
	Volumes      VolumeServices
	Links        LinkService
	Databases    DatabaseService
	Backups      BackupService
	Events       EventService
	Changes      ChangeService
	Nodes        NodeService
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
}
