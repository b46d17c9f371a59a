package server

import (
	"context"
	"io"
	"net"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/apps"
	"paas/server/apps/autoscale"
	"paas/server/apps/children"
	"paas/server/apps/runs"
	"paas/server/auth"
	"paas/server/control"
	"paas/server/control/settings"
	"paas/server/data/archive"
	"paas/server/data/backups"
	"paas/server/data/databases"
	"paas/server/data/recovery"
	"paas/server/data/unsaved"
	"paas/server/data/volumes"
	"paas/server/deploy"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/registries"
	"paas/server/deploy/tempcopy"
	"paas/server/fleet"
	"paas/server/fleet/nodecheck"
	"paas/server/fleet/upgrade"
	"paas/server/git/githost"
	"paas/server/network/certs"
	"paas/server/network/entry"
	"paas/server/observe"
	"paas/server/observe/alerts"
	"paas/server/readiness/checklist"
	"paas/server/readiness/redundancy"
)

// assemble builds the features and connects them.
func (s *Server) assemble(c Config, began time.Time) error {
	p := s.Plane
	if err := s.assembleBase(c); err != nil {
		return err
	}
	domains, sessions, err := s.assembleNodes(c)
	if err != nil {
		return err
	}
	var temporary *children.Manager // it needs the databases, which need the deployer
	testApp := func(ctx context.Context, parent *cluster.App, build cluster.BuildID, services []string) (*cluster.App, error) {
		return temporary.TestApp(ctx, parent, build, services)
	}
	pool, sources := s.assembleBuilds(c, sessions)
	deployer := deploy.New(p, deploy.Config{TestApp: testApp, Images: s.images, Fleet: s.fleet, Peers: s.peers, Node: sessions.Node,
		LogDir: s.layout.builds(), TempDir: s.layout.tmp(), LogWriter: s.observer.LogWriter, Rehearse: s.rehearse,
		Pool: pool, Sources: sources, PendingReleases: s.tasks.PendingReleases})
	s.git, err = githost.New(p, githost.Config{Deployer: deployer, Peers: s.peers, ApplyPush: s.applyPush,
		Dir: s.layout.git(), HookDir: s.layout.hooks(), TempDir: s.layout.tmp(), Socket: s.layout.socket(), Listen: c.Overrides.Listen})
	if err != nil {
		return err
	}
	passwords := identity.NewPasswords()
	s.auth = auth.New(p, auth.Config{Passwords: passwords})
	runner := runs.New(p, runs.Config{Assigner: s.fleet.Assigner(), OneOffs: s.fleet.OneOffs(), Node: sessions.Node})
	s.assembleData(c, deployer, sessions)
	temporary = children.New(p, s.databases, s.tempCopies)
	manager := apps.New(p, apps.Config{Deployer: deployer, Builds: pool, Git: s.git, Databases: s.databases, Fleet: s.fleet, Runs: runner,
		Backups: s.backups, Passwords: passwords, Node: sessions.Node, Metrics: s.observer.Metrics().Metrics,
		MissesFiles: deployer.MissesFiles})
	s.assembleUpgrades(c, sessions)
	s.leader = &leader{Plane: p, trust: s.trust, layout: s.layout, deployer: deployer, fleet: s.fleet, began: began}
	code := pipeline.Pipeline{Deployer: deployer}
	delivery, repositories, err := s.assembleDelivery(c, code, temporary)
	if err != nil {
		return err
	}
	entries := s.assembleEntry(domains, sessions)
	return s.mount(c, sessions, deployer, s.join(append([]control.Part{
		s.clusterPart(entries), s.recovery.Part(),
		s.settings.Part(), s.fleet.Part(),
		nodecheck.New(p, nodecheck.Config{CheckHost: sessions.CheckHost}).Part(),
		s.auth.Part(),
		domains.Part(), entries.Part(),
		checklist.New(p, checklist.Config{Uncertified: domains.Uncertified, Entry: entries.Describe}).Part(),
		redundancy.New(p, redundancy.Config{Backups: s.backups, Entry: entries.Describe}).Part(),
		s.git.Part(), pool.Part(), sources.Part(), deployer.Part(),
		s.assembleRehearsals(deployer, sessions),
		s.pipelinePart(code, repositories),
		registries.New(p, registries.Config{Check: s.images.CheckLogin, Lookup: c.Overrides.Prober.Lookup}).Part(),
		manager.Part(),
		s.diskPart(sessions, func(full *cluster.Error) { deployer.StopBuilds(full); pool.FailLocal(full) }, manager.Trim),
		s.observer.Part(),
		alerts.New(p, s.observer.Metrics(), s.peers).WithNetwork(c.Overrides.Channels).Part(),
		autoscale.New(p, s.fleet.Loads(), s.observer.Metrics()).Part(),
		runner.Part(),
		s.databases.Part(), s.volumes.Part(), s.backups.Part(), unsavedFilesPart(p, deployer, sessions),
		s.upgrades.Part(), s.tasks.Part(),
	}, delivery...)...))
}

// pipelinePart completes c, which has the fields that read repositories.
func (s *Server) pipelinePart(code pipeline.Pipeline, c pipeline.Config) control.Part {
	c.Databases, c.Apps, c.Actor = s.databases, apps.Decider{Plane: s.Plane}, auth.ActorOf
	return code.Part(c)
}

func (s *Server) assembleUpgrades(c Config, sessions *mesh.SessionServer) {
	s.upgrades = upgrade.New(s.Plane, upgrade.Config{Dir: s.layout.upgrade(), Keys: c.ReleaseKeys, Peers: s.peers,
		Order: sessions.Upgrade, WriteBackup: s.recovery.WriteState})
}

// assembleData builds the databases, the volumes, and the backups of those and of the cluster state.
func (s *Server) assembleData(c Config, deployer *deploy.Deployer, sessions *mesh.SessionServer) {
	reports, spaces := s.fleet.Volumes(), s.fleet.Spaces().Of
	s.backups = backups.New(s.Plane, backups.Config{Sessions: sessions, Peers: s.peers, OneOffs: s.fleet.OneOffs(),
		Reports: reports, Spaces: spaces, ServerName: c.Name, Dial: c.Overrides.Dial,
		Folder: archive.Folder{Dir: s.layout.backups(), Temp: s.layout.tmp()}})
	s.recovery = recovery.New(s.Plane, recovery.Config{Backups: s.backups, Images: s.images, Git: s.git,
		SealKey: s.trust.sealKey, TempDir: s.layout.tmp()})
	s.volumes = volumes.New(s.Plane, volumes.Config{Backups: s.backups, Sessions: sessions, Reports: reports, Spaces: spaces})
	s.databases = databases.New(s.Plane, databases.Config{Deployer: deployer, Sessions: sessions, Backups: s.backups,
		Volumes: s.volumes, Spaces: spaces})
	s.volumes.RestoreDatabasesWith(s.databases)
	s.tempCopies = tempcopy.New(s.Plane, tempcopy.Config{Databases: s.databases, Volumes: s.volumes, Spaces: spaces})
}

// unsavedFilesPart returns the feature that finds data outside of volumes, and lets deployments warn of it.
func unsavedFilesPart(p *control.Plane, deployer *deploy.Deployer, sessions *mesh.SessionServer) control.Part {
	files := unsaved.New(p, unsaved.Config{Ask: sessions.DataFiles})
	deployer.WarnOfFilesWith(files.Warnings)
	return files.Part()
}

// assembleBase builds the parts on which the other features depend.
func (s *Server) assembleBase(c Config) error {
	s.Databases = datarefs.Databases(s.Plane)
	s.peers = control.NewPeering(s.book, s.dialer, mesh.NewHandover(s.listener.Addr()), s.Log)
	s.settings = settings.New(s.Plane, s.peers)
	s.joins = &joinService{Plane: s.Plane, authority: s.trust.authority, alone: c.Alone, dial: c.Overrides.Dial}
	return s.openImages(c)
}

// assembleNodes builds the features that the sessions of agents talk to.
func (s *Server) assembleNodes(c Config) (domains *certs.Manager, sessions *mesh.SessionServer, err error) {
	stores, err := c.stores(s.layout)
	if err != nil {
		return nil, nil, err
	}
	s.observer, err = observe.New(s.Plane, observe.Config{Peers: s.peers, Stores: stores, Dir: s.layout.telemetry(),
		Node: func(id cluster.NodeID) (mesh.NodeCalls, error) { return sessions.Node(id) }})
	if err != nil {
		return nil, nil, err
	}
	s.fleet = fleet.New(s.Plane, fleet.Config{Welcome: s.settings.Welcome, Samples: s.observer.AddSamples, Peers: s.peers,
		Dial: c.Overrides.Dial})
	domains = certs.New(s.Plane, certs.Config{Asker: c.Overrides.Prober, HTTPSPort: c.PublicHTTPS,
		Edge: s.trust.edge, Routes: s.fleet.Assigner().Routes})
	sessions = mesh.NewSessionServer(mesh.SessionServerConfig{
		Events: s.fleet, Calls: domains.RouterCalls(), Sign: s.joins.renew, PlanRestart: s.fleet.PlanRestart,
		Nodes: func() int { return s.Store.State().NodeCount() }, Welcome: s.settings.FollowWelcome, Logger: c.Logger,
		NodeName: func(id cluster.NodeID) string { return control.NodeName(s.Store.State(), id) },
	})
	return domains, sessions, nil
}

// assembleEntry builds the ways in which visitors reach the routers.
func (s *Server) assembleEntry(domains *certs.Manager, sessions *mesh.SessionServer) *entry.Manager {
	m := entry.New(s.Plane, entry.Config{Routers: s.fleet.RouterStatuses, CheckFloating: sessions.CheckFloating, OpenDNS: domains.OpenDNS})
	s.settings.CheckFloatingWith(m.CheckFloating)
	if at, ok := s.listener.Addr().(*net.TCPAddr); ok && at.IP.IsUnspecified() {
		s.HoldsFloating = s.fleet.HoldsFloating
	}
	return m
}

// clusterPart returns this package's own features: membership and status.
func (s *Server) clusterPart(entries *entry.Manager) control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "servers", Run: (&members{s.Plane, s.peers}).Run}},
		Always:  []control.Loop{{Name: "base domain", Run: func(ctx context.Context) error { return s.WatchDomain(ctx, s.cfg.Overrides.Prober.Resolve) }}},
		Routes:  []control.PeerRoute{control.ServerRoute("GET /trust", s.serveTrust), control.ServerRoute("GET /position", s.ServePosition)},
		API: func(all *api.Services) {
			all.Joins = s.joins
			all.Cluster = &clusterService{Plane: s.Plane, Manager: s.recovery, fleet: s.fleet, entries: entries, cfg: s.cfg}
		},
	}
}

// join registers the loops, operations, routes and metrics of the parts in their order, and returns their API services.
func (s *Server) join(parts ...control.Part) (services api.Services) {
	for _, p := range parts {
		s.leader.loops = append(s.leader.loops, p.Leading...)
		s.always = append(s.always, p.Always...)
		s.tasks.Register(p.Operations...)
		for _, r := range p.Routes {
			s.peers.AddRoute(r)
		}
		if p.API != nil {
			p.API(&services)
		}
		if p.Metrics != nil {
			s.observer.AddSource(p.Metrics)
		}
	}
	return services
}

// mount puts the API and the dashboard behind the listener.
func (s *Server) mount(c Config, sessions *mesh.SessionServer, deployer *deploy.Deployer, services api.Services) error {
	handler, routes, err := api.NewHandler(api.HandlerConfig{
		Services:     withTasks(services, s.tasks.Perform, deployer.CanHandOver),
		Authenticate: s.auth.Authenticate, Called: s.CurrentName, Servers: s.ClientAddresses,
		Git: s.git, Prometheus: s.observer.Metrics(), Exposition: s.observer.Exposition(),
		Version: c.Version, Logger: c.Logger,
	})
	if err != nil {
		return err
	}
	web := mesh.NewHandover(s.listener.Addr())
	pages, err := newDashboard(c, s.Log, s.trust.settings.ID, routes, web)
	if err != nil {
		return err
	}
	s.front = &front{
		Plane: s.Plane, book: s.book, listener: s.listener, web: web, node: s.node.Load,
		sessions: sessions, dialer: s.dialer, peers: s.peers, raft: s.raft, log: s.Log,
		handler: api.WithDashboard(pages, observe.ResolveSelf(s.Self, newForwarder(s.Plane, s.book, handler, s.dialer, s.Log))),
	}
	return nil
}

// AddLogs stores a batch of log lines from this server's own agent.
func (s *Server) AddLogs(ctx context.Context, lines []byte) error {
	return s.observer.AddLogs(ctx, lines)
}

// OpenArchive opens the archive of an upgrade for this server's own agent.
func (s *Server) OpenArchive(sha256 string) (io.ReadCloser, error) {
	return s.upgrades.OpenArchive(sha256)
}
