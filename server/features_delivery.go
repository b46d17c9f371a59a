package server

import (
	"cmp"
	"context"
	"net"
	"net/http"

	"paas/cluster"
	"paas/server/apps/children"
	"paas/server/control"
	"paas/server/data/datarollback"
	"paas/server/deploy/imageupdates"
	"paas/server/deploy/pipeline"
	"paas/server/git/githost"
	"paas/server/git/githubapp"
	"paas/server/git/gitssh"
	"paas/server/git/reviews"
	"paas/server/git/sources"
	"paas/server/projects/catalogs"
)

// assembleDelivery builds projects and the features for continuous delivery. repositories has the fields that read pushed
// commits and those of Git sources.
func (s *Server) assembleDelivery(
	c Config, deployer pipeline.Pipeline, temporary *children.Manager,
) (parts []control.Part, repositories pipeline.Config, err error) {
	if s.sshListener, err = c.openSSHPort(); err != nil {
		return nil, repositories, err
	}
	ssh := gitssh.New(s.Plane, gitssh.Config{Listener: s.sshListener, Peers: s.peers, Ticket: s.auth.GitTicket,
		RepositoryURL: s.lfsRepositoryURL,
		API:           http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.front.handler.ServeHTTP(w, r) })})
	deployer.Deployer.FindBlockersWith(s.databases.Blockers)
	github := githubapp.New(s.Plane)
	var remotes *sources.Manager
	rollbacks := datarollback.New(s.Plane, datarollback.Config{Deployer: deployer.Deployer, Databases: s.databases,
		Volumes: s.volumes, Backups: s.backups, Spaces: s.fleet.Spaces().Of})
	deployer.Deployer.MarkDataWith(rollbacks.Mark)
	deployer.Deployer.SavePointsWith(rollbacks.MarkNewImage)
	tree := func(ctx context.Context, name cluster.ProjectName, commit string) (pipeline.Source, error) {
		remote, err := remotes.Open(cluster.Unit{Project: name})
		if err != nil {
			return pipeline.Source{}, err
		}
		return remote.Tree(ctx, commit), nil
	}
	parts, commits := s.assembleProjects(deployer.Deployer, rollbacks, tree)
	reviewer := reviews.New(s.Plane, reviews.Config{Checkout: s.git.Checkout, Prepare: temporary.ReviewApp, Deploy: deployer.Deploy,
		Apply: commits.ApplyReview, Open: func(u cluster.Unit) (reviews.Repository, error) { return remotes.Open(u) }})
	remotes = sources.New(s.Plane, sources.Config{Deployer: deployer, Projects: commits, GitHub: github, TempDir: s.layout.tmp(),
		Checked: reviewer.Check})
	deployer.Deployer.FindHistoryWith(remotes.History(s.git.WriteHistory))
	library := catalogs.New(s.Plane, catalogs.Config{Repositories: cmp.Or[catalogs.Repositories](c.Overrides.Catalogs, remotes)})
	images := imageupdates.New(s.Plane, imageupdates.Config{Pipeline: deployer, BackUp: s.backups.BackUp, Mark: rollbacks.RestorePoint,
		Perform: s.tasks.Perform, Open: c.Overrides.Registries})
	parts = append(parts, images.Part(), github.Part(), remotes.Part(), reviewer.Part(), ssh.Part(), s.auth.CredentialPart(ssh), library.Part())
	return parts, pipeline.Config{Checkout: remotes.Checkout(s.git.Checkout), Describe: s.git.Describe,
		Histories: []pipeline.History{s.git, remotes}, HistoryTimeout: c.Overrides.HistoryTimeout}, nil
}

// openSSHPort returns nil if SSH is off.
func (c Config) openSSHPort() (net.Listener, error) {
	if c.SSH == "" {
		return nil, nil
	}
	c.Listen = c.SSH
	l, err := c.openPort()
	if err != nil {
		return nil, cluster.Conflict("listen", "the server cannot listen for SSH on %s", c.SSH).Because("%v", err).
			WithHint("stop the process that uses the port, or choose another address with --ssh").Wrap(err)
	}
	return l, nil
}

// lfsRepositoryURL returns the HTTPS URL to which SSH clients send large files. It prefers the cluster's domain if that
// has a public certificate, because the holder of a key may not have the internal CA.
func (s *Server) lfsRepositoryURL(app cluster.AppName) string {
	if domain := s.Store.State().Settings().Domain; s.ACME().Directory != "" && !domain.Private() {
		return s.WebPorts().SecureURL(domain) + githost.PathPrefix + string(app) + ".git"
	}
	return s.GitURL(app)
}
