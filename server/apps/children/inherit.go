package children

import (
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/deploy/datarefs"
)

// inheritedKeys returns the names of the variables in config that the review settings of parent select, sorted.
func (m *Manager) inheritedKeys(parent *cluster.App, config datarefs.Values) ([]string, error) {
	inherit := cluster.Inherit(parent.Reviews.Inherit)
	secrets, err := m.generatedSecrets(parent, config)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(config)), func(key string) bool {
		linked := slices.ContainsFunc(parent.Links, func(l cluster.Link) bool { return slices.Contains(parent.VariablesOf(l), key) })
		secret := slices.ContainsFunc(secrets, func(s cluster.Redacted) bool {
			return s != "" && strings.Contains(config[key].Text().Reveal(), s.Reveal())
		})
		if linked || secret {
			return !inherit.Names(key)
		}
		return !inherit.Selects(key)
	}), err
}

// generatedSecrets returns the values that a build or a project has generated for an app.
func (m *Manager) generatedSecrets(app *cluster.App, config datarefs.Values) (all []cluster.Redacted, err error) {
	st := m.Store.State()
	for _, key := range st.GeneratedKeys(app) {
		all = append(all, config[key].Text())
	}
	if app.Project == nil {
		return all, nil
	}
	project, _ := st.Project(app.Project.Name)
	for name, secret := range project.Secrets {
		plain, err := m.UnsealStored(secret.SealedFor, map[string]cluster.Secret{name: secret.Value})
		if err != nil {
			return nil, err
		}
		all = append(all, plain[name])
	}
	own, err := m.UnsealStored(app.Key(), app.Project.Generated)
	return slices.AppendSeq(all, maps.Values(own)), err
}
