package server

import "paas/server/control"

func (s *Server) composeAccess(c Config, f *features) ([]control.Part, error) { return nil, nil }
