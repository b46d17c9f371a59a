package server

import (
	"context"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

// deployConfig configures a Deployer.
type deployConfig struct {
	Images Images
	Fleet  *fleet
	Peers  *peering
	// Node returns the connection to a node's agent.
	Node func(cluster.NodeID) (mesh.NodeCalls, error)
	// LogDir holds the logs of builds and release commands, and TempDir the sources of running builds.
	LogDir, TempDir string
	// LogWriter returns a writer to the searchable logs; nil if there are none.
	LogWriter func(labels []string) *mesh.Lines
}

// checkoutFunc fills dir with a commit of an app that was deployed before.
type checkoutFunc func(ctx context.Context, app *cluster.App, commit, dir string) error

// newDeployer returns a Deployer. It starts nothing.
func newDeployer(p *control, c deployConfig) *deployer {
	logs, f := newBuildLogs(c.LogDir), c.Fleet
	logs.keep = c.LogWriter
	d := &deployer{
		control: p, images: c.Images, logs: logs, tmp: c.TempDir, queue: newQueue(),
		copies:    &imageCopies{control: p, images: c.Images, peers: c.Peers},
		logCopies: &logCopier{control: p, logs: logs, peers: c.Peers, tmp: c.TempDir},
		spaces:    f.Spaces(), evidence: f.CrashLogs(), canaries: f.Canaries(), misfits: f.Unplaced(), routers: f.statuses,
		running: map[cluster.BuildID]context.CancelCauseFunc{},
		sources: map[string]bool{},
	}
	d.releaser = &releaser{deployer: d, assign: f.Assigner(), oneOffs: f.OneOffs(), node: c.Node}
	return d
}

// Part returns the loops, routes and API services for builds, releases and deployments. Rebuilds use checkout.
func (d *deployer) Part(checkout checkoutFunc) part {
	return part{
		leading: []layer{{name: "release commands", run: d.releaser.Run}},
		always: []layer{
			{name: "image retention", run: (&holder{d.control, d.images}).Run},
			{name: "log copies", run: d.logCopies.Run},
		},
		routes: []peerRoute{
			serverRoute("POST /images/ensure", d.copies.serveEnsure),
			nodeRoute("GET /v2/", d.images.Contents().ServeHTTP),
			serverRoute("GET /logs/{name}", d.logCopies.serveLog),
		},
		API: func(s *api.Services) {
			s.Deploys, s.Builds = d, &buildService{d, d.logCopies, checkout}
			s.Releases = &releaseService{d.control, d, d.logCopies}
		},
	}
}
