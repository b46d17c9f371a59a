package control

import (
	"cmp"
	"maps"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
)

// settingsView holds the settings of one state.
type settingsView struct {
	state  *cluster.State
	values setting.Values
}

// SettingPurpose returns the encryption purpose of a secret setting.
func SettingPurpose(name string) string { return "settings/values/" + name }

// StoredSettings returns the settings in st, with secrets decrypted.
func (p *Plane) StoredSettings(st *cluster.State) setting.Values {
	return setting.Stored(st.Settings(), func(name string, secret cluster.Secret) string {
		text, err := p.Sealer.Open(secret, SettingPurpose(name))
		if err != nil {
			p.Log.Error("setting not decrypted", "setting", name, "err", err)
		}
		return string(text)
	})
}

// Flags returns the settings that this server's flags name. The caller must not modify them.
func (p *Plane) Flags() setting.Values { return p.config.Flags }

// InheritACME records the ACME settings that this node's router had before the start. They apply while the state has
// none: during an upgrade, the only server with the flags cannot store them yet. Call it before the server runs.
func (p *Plane) InheritACME(a mesh.ACMESettings) {
	p.inherited = a.Values()
	p.settings.Store(nil)
}

// EffectiveSettings returns the settings in st, including those that this server is about to seed. The caller must not
// modify them.
func (p *Plane) EffectiveSettings(st *cluster.State) setting.Values {
	if view := p.settings.Load(); view != nil && view.state == st {
		return view.values
	}
	values := p.StoredSettings(st)
	maps.Copy(values, setting.Seed(st, values, p.Self, p.config.Flags))
	if values.Directory() == "" && p.inherited.Directory() != "" {
		maps.Copy(values, setting.Seed(st, values, p.Self, p.inherited))
	}
	p.settings.Store(&settingsView{st, values})
	return values
}

// ACME returns the current ACME settings.
func (p *Plane) ACME() mesh.ACMESettings { return mesh.ACMEOf(p.EffectiveSettings(p.Store.State())) }

// WebPorts returns the routers' ports in URLs.
func (p *Plane) WebPorts() cluster.WebPorts {
	v := p.EffectiveSettings(p.Store.State())
	return cluster.WebPorts{HTTP: cmp.Or(v.Number(setting.HTTPPort), 80), HTTPS: cmp.Or(v.Number(setting.HTTPSPort), 443),
		PlainLoopback: p.config.PlainLoopback}
}
