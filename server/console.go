package server

import (
	"context"

	"paas/api"
)

// These methods serve the operator's console. No request reaches them.

// NewAdminToken creates a permanent admin token for the CLI on the same host.
func (s *Server) NewAdminToken(ctx context.Context, name string) (string, error) {
	return s.auth.NewAdminToken(ctx, name)
}

// OneTimeToken creates a one-time login for the first admin. It returns "" if there is an admin already, and on
// followers.
func (s *Server) OneTimeToken(ctx context.Context) (string, error) {
	if tenure, _ := s.CurrentTerm(); tenure == nil {
		return "", nil
	}
	return s.auth.OneTimeToken(ctx)
}

// InstallerToken creates a one-time login of an admin for root on this host. It returns "" on followers.
func (s *Server) InstallerToken(ctx context.Context) (string, error) {
	if tenure, _ := s.CurrentTerm(); tenure == nil {
		return "", nil
	}
	return s.auth.InstallerToken(ctx)
}

// LoginLink creates a URL that opens the dashboard once, as an admin. It returns "" on followers.
func (s *Server) LoginLink(ctx context.Context) (string, error) {
	if tenure, _ := s.CurrentTerm(); tenure == nil {
		return "", nil
	}
	return s.auth.LoginLink(ctx)
}

// FirstJoins creates join tokens for the next nodes of a cluster with one node. It returns nil if there are others.
func (s *Server) FirstJoins(ctx context.Context) (forServer, forAgent *api.NewJoin, err error) {
	return s.joins.first(ctx)
}
