package server

import (
	"paas/server/control"
	"paas/server/sources"
)

func (s *Server) composeSources(c Config, f *features) ([]control.Part, error) {
	manager := sources.New(s.Plane, sources.Config{Deployer: f.deployer, GitHub: f.github, TempDir: s.layout.tmp(),
		HTTPSPort: c.PublicHTTPS})
	return []control.Part{manager.Part()}, nil
}
