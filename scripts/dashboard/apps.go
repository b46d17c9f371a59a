package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

func (m *fakeCluster) Config(_ context.Context, app cluster.AppName) (*api.ConfigList, error) {
	return &api.ConfigList{App: app,
		Keys: []api.ConfigKey{{Key: "DATABASE_URL", Since: 2}, {Key: "LOG_LEVEL", Since: 1}, {Key: "STRIPE_KEY", Since: 2}}}, nil
}

// ChangeConfig records the change for tests, and deploys nothing.
func (m *fakeCluster) ChangeConfig(_ context.Context, app cluster.AppName, in api.ChangeConfig) (*api.DeployResult, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.config = in
	return &api.DeployResult{App: app}, nil
}

func (m *fakeCluster) Releases(_ context.Context, app cluster.AppName, limit int) ([]cluster.Release, error) {
	a, err := m.app(app)
	if err != nil {
		return nil, err
	}
	var all []cluster.Release
	if a.Latest > a.Current {
		r := *a.Release
		r.Version, r.State, r.CreatedAt, r.Description = a.Latest, cluster.ReleaseFailed, m.now.Add(-15*time.Minute),
			"Read payment settings from one place"
		all = append(all, r)
	}
	for v := a.Current; v > 0 && len(all) < 12; v-- {
		r := *a.Release
		r.Version, r.Description, r.CreatedAt = v, m.note(v), a.Release.CreatedAt.Add(-time.Duration(a.Current-v)*20*time.Hour)
		all = append(all, r)
	}
	return all[:min(len(all), cmp.Or(limit, len(all)))], nil
}

func (m *fakeCluster) Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error) {
	all, err := m.Releases(ctx, app, 0)
	for i := range all {
		if all[i].Version == v {
			return &all[i], nil
		}
	}
	return nil, errors.Join(err, cluster.NotFound("release", "no release %s", v))
}

func (m *fakeCluster) Deployments(_ context.Context, app cluster.AppName) ([]cluster.Deployment, error) {
	a, err := m.app(app)
	if err != nil {
		return nil, err
	}
	all := []cluster.Deployment{}
	for _, d := range []*cluster.Deployment{a.Deployment, a.Last} {
		if d != nil {
			all = append(all, *d)
		}
	}
	if a.Deployment == nil {
		all = append(all, cluster.Deployment{ID: "d-5", App: app, Release: a.Current, State: cluster.DeploymentSucceeded,
			CreatedAt: a.Release.CreatedAt, FinishedAt: a.Release.CreatedAt.Add(18 * time.Second)})
	}
	return all, nil
}

func (m *fakeCluster) Builds(_ context.Context, app cluster.AppName) ([]cluster.Build, error) {
	a, err := m.app(app)
	if err != nil {
		return nil, err
	}
	at := a.Release.CreatedAt
	return []cluster.Build{{ID: a.Release.Build, App: app, State: cluster.BuildSucceeded, Method: "dockerfile",
		Reason: "Dockerfile", Commit: a.Release.Commit, CreatedAt: at.Add(-30 * time.Second), CreatedBy: "ci", FinishedAt: at.Add(-time.Second)}}, nil
}

func (m *fakeCluster) BuildLog(_ context.Context, _ cluster.AppName, _ cluster.BuildID, w io.Writer) error {
	_, err := w.Write([]byte("#1 FROM alpine\n#2 RUN <script>alert(1)</script>\n#3 COPY . /app\nimage 8f3a61c2, 94 MB\n"))
	return err
}

func (m *fakeCluster) SearchOutput(_ context.Context, q cluster.OutputSearch, send func(mesh.LogLine) error) error {
	if q.Process == "run" {
		for i, text := range []string{"12 migrations to do", "0012_taxes: done in 4.1 s", "PAYMENTS_URL is not set"} {
			for _, name := range []string{"run.2000", "run.2002", "run.1204"}[i/2:] {
				ago := map[string]time.Duration{"run.2000": 50 * time.Minute, "run.2002": 30 * time.Minute,
					"run.1204": 4 * time.Minute}[name]
				if err := send(mesh.LogLine{At: m.now.Add(time.Duration(i)*time.Second - ago), Instance: name,
					Source: "app", Text: text + m.remark, App: q.Apps[0]}); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if q.Release != 0 { // a release that did not start
		for i, text := range []string{"reading settings", "connected to the database after 14 ms",
			"no setting for the bank", "PAYMENTS_URL is not set"} {
			level := map[bool]string{true: "error"}[i == 3]
			if err := send(mesh.LogLine{At: m.now.Add(time.Duration(i)*17*time.Millisecond - 14*time.Minute),
				Instance: "web.1", Source: "app", Level: level, Text: text + m.remark, App: q.Apps[0]}); err != nil {
				return err
			}
		}
		return nil
	}
	for i := range min(120, cmp.Or(q.Last, 120)) {
		l := mesh.LogLine{At: m.now.Add(time.Duration(i-120) * time.Second), Instance: fmt.Sprintf("web.%d", i%4+1),
			Source: "app", Text: fmt.Sprintf("GET /orders/%d 200 12 ms%s", i, m.remark), App: q.Apps[0]}
		switch {
		case i%17 == 3:
			l.Level, l.Text = "warn", "the bank answered after 4812 ms"
		case i%29 == 7:
			l.Level, l.Text = "error", "charge failed \x1b[31mtimeout\x1b[0m after 5000 ms"
		}
		if err := send(l); err != nil {
			return err
		}
	}
	return nil
}

// Logs sends m.printed lines a second until ctx ends.
func (m *fakeCluster) Logs(ctx context.Context, q mesh.LogsRequest, send func(mesh.LogLine) error) error {
	if !q.Follow {
		return nil
	}
	m.followers.Add(1)
	defer m.followers.Add(-1)
	const tick = 20 * time.Millisecond
	for at, n := time.Now(), 0; ctx.Err() == nil; {
		for due := int(time.Since(at) * time.Duration(m.printed) / time.Second); n < due; n++ {
			if err := send(mesh.LogLine{At: at.Add(time.Duration(n) * time.Second / time.Duration(m.printed)),
				Instance: "web.1", Source: "app", Text: fmt.Sprintf("GET /orders/%d 200 12 ms", n)}); err != nil {
				return err
			}
		}
		select {
		case <-time.After(tick):
		case <-ctx.Done():
		}
	}
	return nil
}

func (m *fakeCluster) Domains(_ context.Context, app cluster.AppName) ([]api.DomainInfo, error) {
	return []api.DomainInfo{{Domain: cluster.Domain{Host: cluster.Hostname(string(app) + ".apps.example.com"), App: app},
		Default: true, TLS: "acme",
		DNS: api.DNSHere, Issuer: "Let's Encrypt R11", Expires: m.now.Add(71 * 24 * time.Hour),
		NextTry: m.now.Add(41 * 24 * time.Hour)},
		{Domain: cluster.Domain{Host: "shop.example.com", App: app, CreatedAt: m.now.Add(-40 * time.Hour)}, TLS: "acme",
			DNS: api.DNSElsewhere, Address: "198.51.100.7", Record: "an A record to 192.0.2.10", Pending: true,
			Missing: "shop.example.com leads to 198.51.100.7, which is not this cluster: set an A record to 192.0.2.10"},
		{Domain: cluster.Domain{Host: "www.shop.example.com", App: app, CreatedAt: m.now, Redirect: "shop.example.com"},
			TLS: "acme", DNS: api.DNSHere, Issuer: "Let's Encrypt R11", Expires: m.now.Add(71 * 24 * time.Hour),
			NextTry: m.now.Add(41 * 24 * time.Hour)},
		{Domain: cluster.Domain{Host: "new.example.com", App: app, CreatedAt: m.now}, TLS: "internal",
			DNS: api.DNSNowhere, Record: "an A record to 192.0.2.10", Expires: m.now.Add(89 * 24 * time.Hour)}}, nil
}

// AddDomain validates the host name, and records the domain for tests.
func (m *fakeCluster) AddDomain(_ context.Context, app cluster.AppName, in api.AddDomain) (*api.DomainInfo, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.domain = in
	return &api.DomainInfo{Domain: cluster.Domain{Host: in.Host, App: app}}, in.Host.ValidateRoute()
}

func (m *fakeCluster) Volumes(_ context.Context, app cluster.AppName) ([]api.VolumeInfo, error) {
	return []api.VolumeInfo{{Volume: cluster.Volume{ID: "v-1", App: app, Name: "uploads", Process: "web", Path: "/data",
		CreatedAt: m.now}, NodeName: m.nodes[0].Name, UsedBy: "web.1"}}, nil
}

// Events returns a release of each app, the newest last, followed by the firing alert.
func (m *fakeCluster) Events(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Event, error) {
	var all []cluster.Event
	for i, a := range m.apps {
		if (app == "" || app == a.Name) && api.ActorFrom(ctx).May(cluster.RoleViewer, a.Name) {
			all = append(all, cluster.Event{Index: uint64(i + 1),
				At: m.now.Add(time.Duration(i-len(m.apps)) * time.Minute), Actor: "ci", Action: "release.created",
				App: a.Name, Text: fmt.Sprintf("%s created: %s", a.Current, a.Release.Description)})
		}
	}
	if app != "" {
		all = append(all, m.pastRuns(app)...)
	}
	for _, a := range m.alerts() {
		if app == "" && api.ActorFrom(ctx).May(cluster.RoleViewer, "") {
			all = append(all, cluster.Event{Index: uint64(len(all) + 1), At: m.now, Actor: "alerts",
				Action: "alert.fires", Target: string(a.Rule), Text: a.Summary})
		}
	}
	return all[max(0, len(all)-cmp.Or(limit, len(all))):], nil
}

func (m *fakeCluster) FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error {
	for first := true; ; first = false {
		m.mu.Lock()
		index, changed := m.index, m.changed
		m.mu.Unlock()
		if first || index > since {
			if err := send(cluster.Changes{Index: index, All: index != since}); err != nil {
				return err
			}
			since = index
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
