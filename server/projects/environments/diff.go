package environments

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
)

// setting is one fact about a project. Two settings differ if their values do, and only their texts are shown.
type setting struct{ text, value string }

// settingKey is the service and the subject of a setting.
type settingKey [2]string

func (m *Manager) DiffProjects(ctx context.Context, name, other cluster.ProjectName) ([]api.ProjectDifference, error) {
	st, err := m.findPair(ctx, cluster.RoleViewer, name, other)
	if err != nil {
		return nil, err
	}
	a, _ := st.Project(name)
	b, _ := st.Project(other)
	a.Protected, b.Protected = st.ProjectProtected(a), st.ProjectProtected(b)
	open := m.UnsealStored
	if actor := rest.ActorFrom(ctx); actor.NeedSecrets(a) != nil || actor.NeedSecrets(b) != nil { // a comparison would confirm guesses
		open = func(cluster.AppKey, map[string]cluster.Secret) (map[string]cluster.Redacted, error) { return nil, nil }
	}
	left, err := settingsOf(st, a, open)
	if err != nil {
		return nil, err
	}
	right, err := settingsOf(st, b, open)
	return compare(left, right), err
}

// compare lists the settings that differ. Of a service that one side lacks, it lists only that.
func compare(left, right map[settingKey]setting) []api.ProjectDifference {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(left)), maps.Keys(right))
	slices.SortFunc(keys, func(a, b settingKey) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) })
	all := []api.ProjectDifference{}
	for _, key := range slices.Compact(keys) {
		l, r, exists := left[key], right[key], settingKey{key[0], "service"}
		if l == r || l.value != "" && l.value == r.value || key != exists && left[exists] != right[exists] {
			continue
		}
		if l.text == r.text {
			r.text = "another value"
		}
		all = append(all, api.ProjectDifference{Service: key[0], Subject: key[1], Left: l.text, Right: r.text})
	}
	return all
}

type opener func(cluster.AppKey, map[string]cluster.Secret) (map[string]cluster.Redacted, error)

func settingsOf(st *cluster.State, p cluster.Project, open opener) (map[settingKey]setting, error) {
	all := map[settingKey]setting{}
	shared, err := open(p.Name.Key(), p.Config)
	for key := range p.Config {
		all[settingKey{"", "variable " + key}] = setting{"set", shared[key].Reveal()}
	}
	for service, app := range st.Members(p.Name) {
		values, failed := open(app.Key(), app.Config)
		err = cmp.Or(err, failed)
		for _, l := range app.Links { // their values always differ
			for _, key := range l.Variables() {
				delete(values, key)
			}
		}
		for key, sealed := range app.Config {
			if sealed.Shared == 0 && app.Service == nil { // a database's variables are its generated credentials
				all[settingKey{service, "variable " + key}] = setting{"set", values[key].Reveal()}
			}
		}
		for subject, s := range settingsOfApp(st, app) {
			all[settingKey{service, subject}] = s
		}
	}
	return all, err
}

func settingsOfApp(st *cluster.State, app *cluster.App) map[string]setting {
	all := map[string]setting{"service": {text: "exists"}}
	for _, l := range app.Links {
		name := string(l.To)
		if to := st.LookupApp(l.To); to != nil && app.SameProject(to) {
			name = to.Project.Service
		}
		all["link to "+name] = setting{text: "linked"}
	}
	r, err := st.Release(app.Name, app.Current)
	if err != nil {
		return all
	}
	if db := app.Service; db != nil {
		all["database"] = setting{text: fmt.Sprintf("%s, plan %s", db, services.PlanOf(*db, r).Name)}
		for name, value := range db.AllSettings() {
			all["setting "+name] = setting{text: value}
		}
		return all
	}
	image := fmt.Sprintf("%.19s", r.Image.Digest)
	if origin := cmp.Or(r.Prebuilt, fmt.Sprintf("%.7s", r.Commit)); origin != "" {
		image = origin + " (" + image + ")"
	}
	all["image"] = setting{image, r.Image.Digest}
	for t, p := range r.Processes {
		all["command of "+string(t)] = setting{format.Excerpt(strings.Join(p.Command, " "), 60), strings.Join(p.Command, "\x00")}
		all["memory of "+string(t)] = setting{text: format.Bytes(p.MemoryBytes)}
		switch {
		case p.Job != nil && app.Stops(t):
			all["schedule of "+string(t)] = setting{text: p.Job.Cron + ", paused"}
		case p.Job != nil:
			all["schedule of "+string(t)] = setting{text: p.Job.Cron}
		case t != cluster.ProcessRelease:
			all["replicas of "+string(t)] = setting{text: fmt.Sprint(app.Quantity(t))}
		}
	}
	for v := range st.VolumesOf(app.Name) {
		if v.Attached() {
			all["volume "+string(v.Name)] = setting{text: v.FirstAttachment().Path}
		}
	}
	return all
}
