package server

import (
	"context"

	"paas/api"
)

// These functions serve the person who runs the process: no request reaches them.

// NewAdminToken makes a lasting admin token, for the command line of the same
// host.
func (s *Server) NewAdminToken(ctx context.Context, name string) (string, error) {
	return s.auth.NewAdminToken(ctx, name)
}

// OneTimeToken makes a one-time login for the first admin, to be shown on the
// server's own console. It is "" when there is an admin already, and on servers that
// do not lead.
func (s *Server) OneTimeToken(ctx context.Context) (string, error) {
	if tenure, _ := s.CurrentTerm(); tenure == nil {
		return "", nil
	}
	return s.auth.OneTimeToken(ctx)
}

// LoginLink makes an address that opens the dashboard once, as an admin, to be shown on
// the server's own console. It is "" on servers that do not lead.
func (s *Server) LoginLink(ctx context.Context) (string, error) {
	if tenure, _ := s.CurrentTerm(); tenure == nil {
		return "", nil
	}
	return s.auth.LoginLink(ctx)
}

// FirstJoins makes join strings for the next hosts of a cluster that is this host
// alone, to be shown on the server's own console; nil when there are others.
func (s *Server) FirstJoins(ctx context.Context) (forServer, forAgent *api.NewJoin, err error) {
	return s.joins.first(ctx)
}
