package auth

import (
	"context"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/auth/signin"
	"paas/server/control"
)

// Config configures a Service.
type Config struct {
	// Passwords hashes and checks passwords, a limited number at a time.
	Passwords *identity.Passwords
}

// Service authenticates requests, and manages users, tokens and sessions.
type Service struct{ users *userService }

// New returns a Service. It starts nothing.
func New(p *control.Plane, c Config) *Service {
	return &Service{&userService{
		tokenService: &tokenService{Plane: p, passwords: c.Passwords}, provider: signin.New(p.Guard(true)),
	}}
}

// Part returns the loop that removes expired tokens, and the API services for users and tokens.
func (a *Service) Part() control.Part {
	u := a.users
	return control.Part{
		Leading: []control.Loop{{Name: "expired tokens", Run: u.purgeExpired}},
		API: func(s *api.Services) {
			s.Tokens, s.Sessions, s.Users, s.Access = u, u, u, u
			s.Factors, s.Passkeys, s.Provider, s.SignIn = u, u, u, u
			s.Devices = &deviceService{tokenService: u.tokenService, all: map[string]*device{}}
		},
	}
}

// Authenticate returns the actor of a bearer token, or an error of KindUnauthenticated.
func (a *Service) Authenticate(ctx context.Context, bearer string) (rest.Actor, error) {
	return a.users.authenticate(ctx, bearer)
}

// NewAdminToken creates an admin token with the maximum lifetime.
func (a *Service) NewAdminToken(ctx context.Context, name string) (string, error) {
	return a.users.createAdmin(ctx, name)
}

// OneTimeToken creates a one-time login for the first admin. It returns "" if there is an admin already.
func (a *Service) OneTimeToken(ctx context.Context) (string, error) {
	return a.users.createFirstLogin(ctx)
}

// InstallerToken creates a one-time login of an admin for "paas install", even if there is an admin already.
func (a *Service) InstallerToken(ctx context.Context) (string, error) {
	now := time.Now().UTC()
	t, err := a.users.create(ctx, cluster.Token{Name: "paas install", Scope: cluster.ScopeAdmin, Once: true,
		CreatedAt: now, CreatedBy: "paas", ExpiresAt: now.Add(installerLifetime)})
	if err != nil {
		return "", err
	}
	return t.Text, nil
}

// installerLifetime covers the way of a token from the host to the CLI that started the installation.
const installerLifetime = 10 * time.Minute

// LoginLink creates a URL that opens the dashboard once, as an admin.
func (a *Service) LoginLink(ctx context.Context) (string, error) {
	link, err := a.users.createLink(ctx, cluster.Token{Name: "console", Scope: cluster.ScopeAdmin,
		CreatedBy: "paas"}, OneTimeLifetime)
	if err != nil {
		return "", err
	}
	return link.URL, nil
}
