package server

import (
	"context"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/fleet/disk"
)

// diskPart builds the features that show and free disk space.
func (s *Server) diskPart(sessions *mesh.SessionServer, stopBuilds func(*cluster.Error), trimFiles func(context.Context) error) control.Part {
	engine, _ := s.images.(disk.Engine)
	disks := disk.New(s.Plane, disk.Config{Dir: s.layout.dir, Peers: s.peers, Engine: engine, Spaces: s.fleet.Spaces().Of,
		Nodes: sessions, TrimFiles: trimFiles, LogLengths: s.observer.LogLengths})
	part := disks.Part()
	part.Always = s.fleet.DiskGuard(stopBuilds, disks.Trim).Always
	return part
}
