package server

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/git"
	"paas/server/outgoing"
	"paas/server/signin"
)

// compose makes the parts and what connects them.
func (s *Server) compose(c Config, began time.Time) error {
	s.peers = newPeering(s.book, s.dialer, mesh.NewHandover(s.listener.Addr()), s.log)
	if err := s.openImages(c); err != nil {
		return err
	}
	listener, path, remove, err := listenHooks(s.layout)
	if err != nil {
		return err
	}
	s.people = &peopleService{&tokenService{s.control}, identity.NewPasswords(), signin.New(outgoing.Guard{Inside: true, Ports: s.ports})}
	s.joins = &joinService{control: s.control, authority: s.trust.authority}
	copies := &imageCopies{control: s.control, images: s.images, peers: s.peers}
	ev := newEvidence()
	assign := newAssigner(s.control)
	fleet := newFleet(s.control, assign, ev, s.welcome)
	deployer := &deployer{control: s.control, images: s.images, copies: copies, queue: newQueue(), logs: newBuildLogs(s.layout.builds()),
		evidence: ev, spaces: fleet.spaces, canaries: fleet.canaries, running: map[cluster.BuildID]context.CancelCauseFunc{}, sources: map[string]bool{}}
	pushes := &gitServer{control: s.control, repos: &git.Repositories{Dir: s.layout.git(), Hooks: s.layout.hooks(), Log: s.log},
		deployer: deployer, hook: path, pushes: map[string]*push{}}
	pushes.copies = &copier{control: s.control, git: pushes, peers: s.peers, turns: newQueue()}
	s.hooks = &hookServer{git: pushes, listen: listener, remove: remove}
	logCopies := &logCopier{control: s.control, logs: deployer.logs, copies: pushes.copies}
	keeper := &keeper{control: s.control, deployer: deployer, git: pushes}
	sessions := mesh.NewSessionServer(mesh.SessionServerConfig{Events: fleet,
		Calls: &nodeCalls{control: s.control, assign: assign}, Sign: s.joins.renew, Logger: c.Logger})
	s.disk = &ownDisk{control: s.control, spaces: fleet.spaces, stop: deployer.stopBuilds, trim: keeper.trim}
	s.leader = &leader{control: s.control, trust: s.trust, deployer: deployer, fleet: fleet, began: began}
	if err := s.measure(c, fleet, deployer.logs); err != nil {
		return err
	}
	commands := newRuns(&terminalService{control: s.control, assign: assign, node: sessions.Node})
	scaler := newAutoscaler(s.control, fleet.loads, &metricsService{s.measured})
	databases, backups := s.newDatabases(deployer, sessions), &saver{s.control, s.images, pushes.copies}
	s.join(
		part{routes: []peerRoute{{"GET /trust", s.serveTrust, serversAsk()}}},
		(&members{s.control, s.peers}).part(),
		pushes.copies.part(),
		copies.part(), logCopies.part(),
		keeper.part(), s.disk.part(),
		s.drains.part(), s.measured.part(),
		s.alerts.part(), databases.part(), databases.archives.part(), (&stateBackups{backups, databases.archives}).part(),
		whileLeading("scheduler", (&planner{control: s.control, fleet: fleet}).Run),
		whileLeading("assignments", assign.Run), whileLeading("volumes", assign.keepVolumes),
		scaler.part(),
		whileLeading("leases", fleet.leases), whileLeading("expired tokens", s.people.forget), whileLeading("wildcard certificate", (&wildcards{control: s.control}).Run), whileLeading("unused certificates", newUnused(s.control).Run),
		whileLeading("one-off commands", commands.Run), whileLeading("release commands", (&releaser{deployer: deployer, assign: assign, node: sessions.Node}).Run),
	)
	return s.mount(c, api.Services{
		Apps:      &appService{control: s.control, deployer: deployer, git: pushes, keeper: keeper, runs: commands, archives: databases.archives},
		Processes: &processService{control: s.control, deployer: deployer, fleet: fleet},
		Autoscale: scaler, Traffic: &trafficService{s.control, s.people.passwords}, Usage: &usageService{s.control, fleet.loads}, Metrics: &metricsService{s.measured}, Alerts: s.alerts, AlertTargets: alertTargets{s.alerts.courier},
		Config: &configService{s.control, deployer}, Releases: &releaseService{s.control, deployer, logCopies},
		Deploys: deployer, Builds: &buildService{deployer, logCopies, pushes},
		Logs:   &logService{s.control, sessions.Node},
		Output: &outputService{s.measured}, Drains: s.drains, Caches: &cacheService{s.control, sessions.Node},
		Terminals: commands.terminalService, Runs: commands, Links: linkService{deployer}, Databases: databases, Backups: databases.archives,
		Domains: &domainService{s.control}, Certificates: &certificateService{s.control}, Volumes: &volumeService{s.control}, Events: &eventService{s.control}, Changes: &changeService{s.control}, Nodes: &nodeService{s.control, fleet},
		Tokens: s.people, Sessions: s.people, Devices: &devices{tokenService: s.people.tokenService, all: map[string]*device{}}, Factors: s.people, Passkeys: s.people, Users: s.people, Access: s.people, Provider: s.people, SignIn: s.people, Joins: s.joins, Cluster: &clusterService{s.control, fleet.spaces, backups},
	}, foreign{git: pushes, prometheus: &metricsService{s.measured}, exposition: &exposition{s.measured}}, sessions)
}

// mount puts the API behind the listener.
func (s *Server) mount(c Config, services api.Services, others foreign, sessions *mesh.SessionServer) error {
	handler, routes, err := api.NewHandler(api.HandlerConfig{Services: services, Authenticate: s.authenticate, Called: s.called, Git: others.git, Prometheus: others.prometheus, Exposition: others.exposition,
		Version: c.Version, Logger: c.Logger, Servers: s.book.serverAddresses})
	if err != nil {
		return err
	}
	web := mesh.NewHandover(s.listener.Addr())
	pages, err := newDashboard(s.control, s.trust.settings.ID, routes, web)
	if err != nil {
		return err
	}
	s.front = &front{control: s.control, listener: s.listener, web: web, node: s.node.Load, handler: api.Beside(pages, namingSelf(s.self, newForwarder(s.control, handler, s.dialer, s.log))),
		sessions: sessions, dialer: s.dialer, peers: s.peers, raft: s.raft, log: s.log}
	return nil
}

// join takes over what the parts bring along, in their order.
func (s *Server) join(parts ...part) {
	for _, p := range parts {
		s.leader.loops = append(s.leader.loops, p.leading...)
		s.always = append(s.always, p.always...)
		for _, r := range p.routes {
			s.peers.handle(r.pattern, r.serve, r.roles...)
		}
	}
}

// measure makes the part that keeps what is measured and printed, and tells those who have
// some of it. Alerts are found in it.
func (s *Server) measure(c Config, f *fleet, logs *buildLogs) error {
	stores, err := c.stores(s.layout)
	if err != nil {
		return err
	}
	s.measured, s.drains = newMeasurements(s.control, s.peers, stores), newDrainService(s.control, s.peers)
	s.measured.kept, s.measured.sendOn = s.drains.take, s.drains.measured
	if stores != nil {
		if err := beginHistory(s.layout, s.measured.oldest); err != nil {
			return fmt.Errorf("note which measurements are to be copied: %w", err)
		}
	}
	f.measured, logs.keep = s.measured.heard, s.measured.note
	s.alerts = newAlerter(s.control, &metricsService{s.measured}, s.peers)
	return nil
}

// TakeOutput keeps what this host's replicas print (CBOR of []cluster.OutputStream).
func (s *Server) TakeOutput(ctx context.Context, lines []byte) error {
	return s.measured.takeOutput(ctx, s.self, lines)
}

// newDatabases makes the parts for services and backups.
func (s *Server) newDatabases(d *deployer, sessions *mesh.SessionServer) *databaseService {
	run := scripts{s.control, sessions}
	databases := &databaseService{deployer: d, scripts: run, creations: newQueue(), archives: &archives{scripts: run, peers: s.peers, keepers: map[cluster.ArchiveID]*archiveKeeper{}}}
	s.measured.databases = databases.readings
	return databases
}

// foreign are the handlers of protocols that are not the API's own.
type foreign struct{ git, prometheus, exposition http.Handler }
