package server

import (
	"fmt"
	"slices"
	"strconv"

	"paas/api/mesh"
)

// Report describes this server for the leader. offered is the value of --offer.
func (s *Server) Report(offered []uint16) *mesh.ServerReport {
	return &mesh.ServerReport{Listeners: s.ownListeners(), Flags: map[string]string{
		"--build-network": s.cfg.BuildNetwork,
		"--offer":         fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(offered)))),
		"--release-key":   fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(s.cfg.ReleaseKeys)))),
	}}
}

func (s *Server) ownListeners() []string {
	return []string{s.listener.Addr().String(), s.cfg.SSH, s.Registry().Address,
		":" + strconv.Itoa(s.cfg.PublicHTTP), ":" + strconv.Itoa(s.cfg.PublicHTTPS)}
}
