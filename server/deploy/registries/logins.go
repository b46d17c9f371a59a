package registries

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// checkTimeout limits the wait for a registry's response to a login.
const checkTimeout = 45 * time.Second

// Config configures a Manager.
type Config struct {
	// Check asks a registry whether it accepts a login.
	Check func(context.Context, builder.Login) error
	// Lookup resolves a registry's name; nil means the system's resolver.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
}

// Manager implements api.RegistryService.
type Manager struct {
	*control.Plane
	config Config
	ecr    ECR
}

// New returns a Manager.
func New(p *control.Plane, c Config) *Manager { return &Manager{p, c, NewECR(p)} }

// Part returns the API service.
func (m *Manager) Part() control.Part {
	return control.Part{API: func(s *api.Services) { s.Registries = m }}
}

func (m *Manager) RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	var all []cluster.RegistryLogin
	for l := range st.RegistryLogins() {
		if rest.ActorFrom(ctx).May(cluster.RoleViewer, command.LoginScope(st, l.App)) {
			all = append(all, withoutPassword(l))
		}
	}
	return all, nil
}

func withoutPassword(l *cluster.RegistryLogin) cluster.RegistryLogin {
	out := *l
	out.Password = cluster.Secret{}
	return out
}

func (m *Manager) LogInToRegistry(ctx context.Context, in api.RegistryCredentials) (*cluster.RegistryLogin, error) {
	registry, err := m.authorize(ctx, in.Registry, in.App)
	if err != nil {
		return nil, err
	}
	if err := cluster.ValidateRegistryUser(in.Username); err != nil {
		return nil, err
	}
	if in.Password == "" || len(in.Password) > cluster.MaxRegistryPasswordBytes {
		return nil, cluster.Invalid("registry_password", "the password is not valid").
			Because("it must have 1 to %d bytes", cluster.MaxRegistryPasswordBytes)
	}
	if err := m.check(ctx, builder.Login{Registry: registry, Username: in.Username, Password: in.Password}); err != nil {
		return nil, err
	}
	by := m.By(ctx)
	l := cluster.RegistryLogin{Registry: registry, App: in.App, Username: in.Username, CreatedAt: by.At, CreatedBy: by.Actor}
	if l.Password, err = m.Sealer.Seal([]byte(in.Password.Reveal()), purpose(registry)); err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetRegistryLogin{By: by, Login: l}); err != nil {
		return nil, err
	}
	return new(withoutPassword(&l)), nil
}

func (m *Manager) check(ctx context.Context, l builder.Login) error {
	guard := m.Guard(byOwner(ctx))
	guard.Lookup = m.config.Lookup
	if err := checkHost(ctx, guard, l.Registry.Host()); err != nil {
		return cluster.Conflict("registry_login", "cannot log in to %s", l.Registry).Because("%s", err).
			WithHint("use another registry; if this one runs on a server, ask an owner to add the login")
	}
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	l, err := m.ecr.Exchange(limited, l)
	if e, ours := errors.AsType[*cluster.Error](err); ours { // clients would take KindUnavailable for this server's state
		return cluster.Conflict("registry_login", "%s", e.Message).Because("%s", e.Reason).WithFixes(e.AllFixes()...)
	}
	err = m.config.Check(limited, l)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return cluster.Conflict("registry_login", "cannot log in to %s", l.Registry).Because("it did not respond within %s", checkTimeout).
			WithHint("check the registry's name, and that the servers can reach it")
	}
	return err
}

func (m *Manager) LogOutOfRegistry(ctx context.Context, name string, app cluster.AppName) error {
	registry, err := m.authorize(ctx, name, app)
	if err != nil {
		return err
	}
	_, err = m.Store.Propose(ctx, command.RemoveRegistryLogin{By: m.By(ctx), App: app, Registry: registry})
	return err
}

// authorize checks that the caller may change the logins of app, and parses the registry's name.
func (m *Manager) authorize(ctx context.Context, name string, app cluster.AppName) (cluster.Registry, error) {
	if err := m.Authorize(command.SetRegistryLogin{By: m.By(ctx), Login: cluster.RegistryLogin{App: app}}); err != nil {
		return "", err
	}
	if app != "" {
		if err := app.Validate(); err != nil {
			return "", err
		}
	}
	return cluster.ParseRegistry(name)
}

// purpose binds an encrypted password to its registry. It omits the app, whose name may change.
func purpose(r cluster.Registry) string { return "registry/" + string(r) }

// LoginsFor decrypts the logins that an app may use: its own before the cluster's, and longer paths first.
func LoginsFor(p *control.Plane, st *cluster.State, app cluster.AppName) ([]builder.Login, error) {
	scopes := []cluster.AppName{app, ""}
	switch a := st.LookupApp(app); {
	case a == nil:
	case st.Untrusted(a):
		return nil, nil
	case a.IsReview():
		scopes = []cluster.AppName{app, a.Child.Parent, ""}
	case st.OriginalOf(a) != nil:
		scopes = []cluster.AppName{app, st.OriginalOf(a).Name, ""}
	}
	var all []builder.Login
	for _, scope := range scopes {
		for _, l := range slices.SortedFunc(st.RegistryLoginsOf(scope), func(a, b *cluster.RegistryLogin) int {
			return cmp.Compare(len(b.Registry), len(a.Registry))
		}) {
			password, err := p.Sealer.Open(l.Password, purpose(l.Registry))
			if err != nil {
				return nil, err
			}
			all = append(all, builder.Login{Registry: l.Registry, Username: l.Username, Password: cluster.Redacted(password)})
		}
	}
	return all, nil
}
