package settings

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
)

// Manager implements api.SettingsService.
type Manager struct {
	*control.Plane
	peers         *control.Peering
	checkFloating func(context.Context, *cluster.State, string) error // may be nil

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when the Welcome changes
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, peers *control.Peering) *Manager {
	return &Manager{Plane: p, peers: peers, changed: make(chan struct{})}
}

// CheckFloatingWith sets the function that may refuse a new list of floating addresses. Call it before any request.
func (m *Manager) CheckFloatingWith(check func(context.Context, *cluster.State, string) error) {
	m.checkFloating = check
}

// Part returns the loops, the peer route and the API service for settings.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "settings of routers", Run: m.announce}},
		Always:  []control.Loop{{Name: "settings from flags", Run: m.seedFlags}},
		Routes:  []control.PeerRoute{control.ServerRoute("POST "+seedPath, m.serveSeed)},
		API:     func(all *api.Services) { all.Settings = m },
	}
}

func (m *Manager) Settings(ctx context.Context) ([]api.Setting, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	all := api.DescribeSettings(m.EffectiveSettings(st))
	for i, s := range all {
		if n, err := st.Node(st.Settings().Values[s.Name].Server); err == nil && s.Set {
			all[i].Server = n.Name
		}
	}
	return all, nil
}

func (m *Manager) ChangeSettings(ctx context.Context, in api.ChangeSettings) ([]api.Setting, error) {
	values := setting.Values{}
	for _, name := range slices.Sorted(maps.Keys(in.Set)) {
		key, err := setting.Find(name)
		if err != nil {
			return nil, err
		}
		if values[name], err = key.Parse(in.Set[name].Reveal()); err != nil {
			return nil, err
		}
	}
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	if list := values[setting.FloatingAddress]; list != "" && list != setting.Floating(st) && m.checkFloating != nil {
		if err := m.checkFloating(ctx, st, list); err != nil {
			return nil, err
		}
	}
	m.completeAccount(st, values)
	if err := m.propose(ctx, m.By(ctx), "", values); err != nil {
		return nil, err
	}
	return m.Settings(ctx)
}

// completeAccount adds the ACME settings that apply but are not stored yet, if changes has any. No flag could seed them
// afterwards.
func (m *Manager) completeAccount(st *cluster.State, changes setting.Values) {
	named := func(name string) bool {
		_, found := changes[name]
		return found
	}
	if !slices.ContainsFunc(setting.Account(), named) {
		return
	}
	stored, effective := m.StoredSettings(st), m.EffectiveSettings(st)
	for _, name := range setting.Account() {
		if !named(name) && stored[name] != effective[name] {
			changes[name] = effective[name]
		}
	}
}

// propose stores values, which come from the flags of server unless that is "".
func (m *Manager) propose(ctx context.Context, by command.By, server cluster.NodeID, values setting.Values) error {
	sealed, err := seal(m.Sealer, server, values)
	if err == nil {
		_, err = m.Store.Propose(ctx, command.ChangeSettings{By: by, Values: sealed})
	}
	return err
}

// seal returns values as the state holds them.
func seal(sealer *identity.Sealer, server cluster.NodeID, values setting.Values) (map[string]cluster.SettingValue, error) {
	all := map[string]cluster.SettingValue{}
	for name, text := range values {
		key, err := setting.Find(name)
		if err != nil {
			return nil, err
		}
		v := cluster.SettingValue{Text: text, Server: server}
		if key.Secret && text != "" {
			secret, err := sealer.Seal([]byte(text), control.SettingPurpose(name))
			if err != nil {
				return nil, err
			}
			v.Text, v.Secret = "", &secret
		}
		all[name] = v
	}
	return all, nil
}

// Welcome returns what agents need to know of the cluster.
func (m *Manager) Welcome() mesh.Welcome {
	st := m.Store.State()
	s, v := st.Settings(), m.EffectiveSettings(st)
	return mesh.Welcome{Cluster: s.ID, Domain: s.Domain,
		ACME: mesh.ACMEOf(v), ACMEChosen: setting.Chosen(s, setting.Account()...),
		Proxies: v[setting.TrustProxy], ProxiesChosen: setting.Chosen(s, setting.TrustProxy), Floating: setting.Floating(st)}
}

// FollowWelcome returns the Welcome, and a channel that is closed when it may have changed.
func (m *Manager) FollowWelcome() (mesh.Welcome, <-chan struct{}) {
	m.mu.Lock()
	changed := m.changed
	m.mu.Unlock()
	return m.Welcome(), changed
}

// announce wakes the callers of FollowWelcome, so that they need not all watch the state.
func (m *Manager) announce(ctx context.Context) error {
	var last mesh.Welcome
	_ = m.Until(ctx, func(*cluster.State) (bool, error) { // it ends only with ctx
		if now := m.Welcome(); now != last {
			m.mu.Lock()
			defer m.mu.Unlock()
			close(m.changed)
			last, m.changed = now, make(chan struct{})
		}
		return false, nil
	})
	return nil
}

// BuildLimits returns a node's own limits, with the settings in v applied.
func BuildLimits(own builder.Limits, v setting.Values) builder.Limits {
	if n, ok := cluster.ParseBytes(v[setting.BuildMemory]); ok {
		own.MemoryBytes = n
	}
	if d, err := time.ParseDuration(v[setting.BuildTime]); err == nil {
		own.Time = d
	}
	if v[setting.BuildCacheDays] != "" {
		own.CacheAge = cmp.Or(time.Duration(v.Number(setting.BuildCacheDays))*24*time.Hour, -1)
	}
	return own
}
