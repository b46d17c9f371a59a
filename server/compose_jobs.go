package server

import (
	"paas/server/control"
	"paas/server/jobs"
)

func (s *Server) composeJobs(Config, *features) ([]control.Part, error) {
	return []control.Part{jobs.New(s.Plane).Part()}, nil
}
