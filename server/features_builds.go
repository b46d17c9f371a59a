package server

import (
	"paas/api/mesh"
	"paas/builder"
	"paas/server/control/settings"
	"paas/server/deploy/buildpool"
	"paas/server/deploy/sourcestore"
)

// assembleBuilds returns the features that run builds on other nodes, and keep their sources for the next leader. It
// also builds the tasks, whose uploads are kept in the same way.
func (s *Server) assembleBuilds(c Config, sessions *mesh.SessionServer) (*buildpool.Pool, *sourcestore.Store) {
	checkRoom := s.fleet.Spaces().CheckRoom
	limits := func() builder.Limits {
		return settings.BuildLimits(builder.Limits{}, s.EffectiveSettings(s.Store.State()))
	}
	pool := buildpool.New(s.Plane, buildpool.Config{Images: s.images, Transport: s.peers.Transport(), CheckRoom: checkRoom,
		Limits: limits, Network: c.BuildNetwork, TempDir: s.layout.tmp()})
	sources := sourcestore.New(s.Plane, sourcestore.Config{Dir: s.layout.sources(), TempDir: s.layout.tmp(), Peers: s.peers,
		CheckRoom: func() error { return checkRoom(s.Self, c.Name) }})
	s.assembleTasks(sessions, sources)
	return pool, sources
}
