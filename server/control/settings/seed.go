package settings

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	seedPath     = "/settings/seed"
	seedTimeout  = 10 * time.Second
	maxSeedBytes = 4 << 20
)

// WithFlags returns the settings of a new cluster with the flags of its first server.
func WithFlags(p *control.Plane, s cluster.Settings) (_ cluster.Settings, err error) {
	if s.Supports(cluster.LevelSettings) {
		s.Values, err = seal(p.Sealer, p.Self, setting.Seed(p.Store.State(), nil, p.Self, p.Flags()))
	}
	return s, err
}

// seedFlags sends this server's flags to the leader whenever they would change the settings.
func (m *Manager) seedFlags(ctx context.Context) error {
	if !wait.For(ctx, m.CaughtUp()) {
		return nil
	}
	m.warnOverridden()
	due := func(st *cluster.State) (bool, error) {
		return st.Supports(cluster.LevelSettings) &&
			len(setting.Seed(st, m.StoredSettings(st), m.Self, m.Flags())) > 0, nil
	}
	for range wait.Attempts(ctx) { // also after a success, because a follower needs time to see the result
		if m.Until(ctx, due) != nil {
			break
		}
		if err := m.sendFlags(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("flags not stored as cluster settings; will retry", "err", err)
		}
	}
	return nil
}

// warnOverridden logs the flags that differ from the settings. The ports still choose where this node listens.
func (m *Manager) warnOverridden() {
	effective := m.EffectiveSettings(m.Store.State())
	for _, k := range setting.Keys() {
		if v := m.Flags()[k.Name]; v != "" && v != effective[k.Name] && k.Name != setting.HTTPPort && k.Name != setting.HTTPSPort {
			m.Log.Warn("flag differs from the cluster setting; see paas settings", "setting", k.Name)
		}
	}
}

func (m *Manager) sendFlags(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, seedTimeout)
	defer cancel()
	leader, err := m.AwaitLeader(ctx, seedTimeout)
	if err != nil {
		return err
	}
	if leader.Term != nil {
		return m.seed(ctx, m.Self, m.Flags())
	}
	body, err := json.Marshal(m.Flags())
	if err != nil {
		return err
	}
	resp, err := m.peers.Request(ctx, leader.Other, http.MethodPost, seedPath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (m *Manager) serveSeed(w http.ResponseWriter, r *http.Request) {
	var flags setting.Values
	if err := json.NewDecoder(io.LimitReader(r.Body, maxSeedBytes)).Decode(&flags); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	} else if err := m.seed(r.Context(), control.CallerOf(r).ID, flags); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

// seed stores what the flags of a server change.
func (m *Manager) seed(ctx context.Context, server cluster.NodeID, flags setting.Values) error {
	st, err := m.Store.Read(ctx)
	if err != nil {
		return err
	}
	changes := setting.Seed(st, m.StoredSettings(st), server, flags)
	if len(changes) == 0 {
		return nil
	}
	return m.propose(ctx, control.Platform(), server, changes)
}
