package server

import (
	"context"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/rehearsal"
)

// assembleRehearsals builds the feature behind rehearse.
func (s *Server) assembleRehearsals(deployer *deploy.Deployer, sessions *mesh.SessionServer) control.Part {
	s.rehearsals = rehearsal.New(s.Plane, rehearsal.Config{Deployer: deployer, Databases: s.databases, Copies: s.tempCopies,
		Spaces: s.fleet.Spaces().Of, LogWriter: s.observer.LogWriter,
		Connected: func(id cluster.NodeID) bool { _, err := sessions.Node(id); return err == nil }})
	return s.rehearsals.Part()
}

// rehearse is a deploy.RehearseFunc. Rehearsals need the databases, which need the deployer.
func (s *Server) rehearse(ctx context.Context, r *control.Report, in deploy.Rehearsal) (*api.RehearsalResult, func(), error) {
	return s.rehearsals.Rehearse(ctx, r, in)
}
