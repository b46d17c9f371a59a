package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/health"
)

// heldCommit is the commit of the project store that waits for approval.
var heldCommit = cluster.Approval{ID: "0123456789ab", Commit: "9b1c7e02aa4f2c9e1d8b7a6c5e4f3a2b1c0d9e8f",
	Reasons: []string{"destroys the service search"}}

// addProjects adds the project store with two environments, a template, and further projects of four apps each.
func (m *fakeCluster) addProjects(further int) *fakeCluster {
	m.addProject(api.ProjectSummary{Name: "store", Protected: true, Repository: "https://git.example.com/team/store.git", Held: true})
	m.addProject(api.ProjectSummary{Name: "store-pr-12", Parent: "store", Review: &cluster.ProjectReview{ID: "12"}})
	m.addProject(api.ProjectSummary{Name: "store-staging", Parent: "store"})
	m.addProject(api.ProjectSummary{Name: "wiki", Template: "wiki"})
	for i := range further {
		m.addProject(api.ProjectSummary{Name: cluster.ProjectName(fmt.Sprint("team-", i))})
	}
	return m
}

func (m *fakeCluster) addProject(p api.ProjectSummary) {
	m.projects = append(m.projects, p)
	for _, s := range []cluster.ProjectMember{{Service: "db"}, {Service: "api", DependsOn: []string{"db"}},
		{Service: "web", DependsOn: []string{"api", "db"}}, {Service: "worker", Adopted: true}} {
		i, name := len(names)+len(m.Data.Apps), p.Name.AppName(s.Service)
		a := m.newApp(i, 2)
		m.addReplicas(&a, i, 2)
		m.addHistory(&a)
		s.Name, a.Info.Name, a.Info.Project, a.Info.URL = p.Name, name, &s, "https://"+string(name)+".apps.example.com"
		a.CountReplicas()
		for k := range a.Releases {
			a.Releases[k].App = name
		}
		switch s.Service {
		case "db":
			a.Info.Service = &cluster.Service{Kind: "postgres", Version: "17", Port: 5432}
			m.Data.Volumes = append(m.Data.Volumes, api.VolumeInfo{UsedBy: "postgres.1",
				Volume: cluster.Volume{ID: "v-3", App: name, Name: "data", Process: "postgres", Path: "/data"}})
		case "worker":
			delete(a.Info.Release.Processes, cluster.ProcessWeb)
			a.Info.Links = []cluster.Link{{To: p.Name.AppName("db"), Variable: "DATABASE_URL"}, {To: "search-api", Variable: "SEARCH_URL"}}
		case "api":
			if p.Name == "store" {
				a.Info.ErrorShare = 0.02
			}
		}
		m.Data.Apps = append(m.Data.Apps, a)
	}
}

func (m *fakeCluster) Projects(ctx context.Context) (all []api.ProjectSummary, err error) {
	apps, err := m.AppSummaries(ctx, api.AppQuery{})
	members := map[cluster.ProjectName][]api.AppSummary{}
	for _, a := range apps.Items {
		members[a.Project] = append(members[a.Project], a)
	}
	for _, p := range m.projects {
		p.Health = api.AppOff
		for _, a := range members[p.Name] {
			p.Services = append(p.Services, api.ServiceSummary{Service: string(a.Name[len(p.Name)+1:]), App: a})
			if health.ConditionOf(a.Health).Urgency() < health.ConditionOf(p.Health).Urgency() {
				p.Health = a.Health
			}
		}
		if p.Services != nil {
			all = append(all, p)
		}
	}
	return all, err
}

func (m *fakeCluster) Project(ctx context.Context, name cluster.ProjectName) (*api.ProjectInfo, error) {
	all, err := m.Projects(ctx)
	i := slices.IndexFunc(all, func(p api.ProjectSummary) bool { return p.Name == name })
	if i < 0 {
		return nil, cmp.Or[error](err, cluster.NotFound("project", "no project %s", name))
	}
	info, d := &api.ProjectInfo{ProjectSummary: all[i], HasFile: all[i].Template != ""}, m.Snapshot()
	root := cmp.Or(info.Parent, name)
	info.Family = slices.DeleteFunc(all, func(p api.ProjectSummary) bool { return cmp.Or(p.Parent, p.Name) != root })
	for _, a := range d.Apps {
		if a.Info.Project != nil && a.Info.Project.Name == name {
			info.Apps = append(info.Apps, a.Info)
		}
	}
	for _, v := range d.Volumes {
		if v.App == name.AppName("db") {
			info.Volumes = append(info.Volumes, v.Volume)
		}
	}
	if info.HasFile {
		info.Notes = []string{"Sign in as admin, with the password in ADMIN_PASSWORD." + m.remark}
	} else if info.Parent == "" {
		info.Domains = []cluster.Domain{{Host: "www.example.com", App: name.AppName("web")},
			{Host: "www.example.com", Path: "/api", App: name.AppName("api")}}
	}
	return info, nil
}

// needSecrets refuses what the server refuses in a protected project.
func (m *fakeCluster) needSecrets(ctx context.Context, name cluster.ProjectName) error {
	return rest.ActorFrom(ctx).NeedSecrets(cluster.Project{Name: name, Protected: name == "store"})
}

func (m *fakeCluster) ProjectFile(ctx context.Context, name cluster.ProjectName) (*api.ProjectFile, error) {
	return &api.ProjectFile{Compose: "services:\n  web:\n    image: wiki:${TAG}\n", Env: "TAG=2\n", Template: "wiki"}, m.needSecrets(ctx, name)
}

func (m *fakeCluster) ProjectConfig(_ context.Context, name cluster.ProjectName) ([]api.ConfigKey, error) {
	return []api.ConfigKey{{Key: "LOG_LEVEL", Project: name}, {Key: "SENTRY_DSN", Project: name,
		Warning: "the old value of SENTRY_DSN stays in store-web, wherever the Compose file uses it, because the Git source is paused"}}, nil
}

func (m *fakeCluster) ProjectConfigValues(ctx context.Context, name cluster.ProjectName) (map[string]string, error) {
	return map[string]string{"LOG_LEVEL": "info", "SENTRY_DSN": "https://sentry.example.com/1"}, m.needSecrets(ctx, name)
}

func (m *fakeCluster) ProjectAccess(_ context.Context, name cluster.ProjectName) ([]api.Access, error) {
	return []api.Access{{User: me, Name: string(me), Role: cluster.RoleOwner, Everywhere: true},
		{User: sam, Name: string(sam), Role: cluster.RoleDeveloper, Project: name}}, nil
}

func (m *fakeCluster) ProjectSource(ctx context.Context, name cluster.ProjectName) (*api.SourceStatus, error) {
	status, err := m.Source(ctx, "shop")
	status.Project, status.Approval, status.Source.URL = name, &heldCommit, "https://git.example.com/team/store.git"
	status.Source.Last = &cluster.SourceCommit{Commit: heldCommit.Commit, State: cluster.CommitHeld, Reason: heldCommit.Reasons[0], At: m.now}
	return status, err
}

func (m *fakeCluster) HeldCommit(_ context.Context, name cluster.ProjectName) (*api.HeldCommit, error) {
	return &api.HeldCommit{Approval: heldCommit, Plan: &api.ProjectPlan{Project: name,
		Services: []api.ServicePlan{{Service: "search", App: name.AppName("search"), Action: api.ActionDestroy}}}}, nil
}

func (m *fakeCluster) ProjectReviews(context.Context, cluster.ProjectName) (*api.ReviewList, error) {
	return &api.ReviewList{Settings: &cluster.ReviewSettings{}, Reviews: []api.ReviewInfo{{State: api.ReviewLive, Project: "store-pr-12",
		Review: cluster.Review{ID: "12", Head: cluster.ReviewHead{Title: m.notes[0], Author: "kim"}}}}}, nil
}

func (m *fakeCluster) PlanClone(ctx context.Context, in api.CloneProject) (*api.ClonePlan, error) {
	name := in.From + "-" + cluster.ProjectName(in.Environment)
	return &api.ClonePlan{Inherited: in.Inherit, Omitted: []string{"LOG_LEVEL", "SENTRY_DSN"}, Secrets: []string{"SERVICE_PASSWORD_KEY"},
		ProjectPlan: api.ProjectPlan{ID: "0123456789ab", Project: name,
			Services: []api.ServicePlan{{Service: "web", App: name.AppName("web"), Action: api.ActionCreate}}}}, m.needSecrets(ctx, in.From)
}

func (m *fakeCluster) PlanPromotion(_ context.Context, in api.PromoteProject) (*api.PromotionPlan, error) {
	return &api.PromotionPlan{Services: []api.ServicePromotion{{Service: "db", Skipped: "it is a database"},
		{Service: "web", From: in.From.AppName("web"), To: in.To.AppName("web"), Release: 7}}}, nil
}

func (m *fakeCluster) DiffProjects(context.Context, cluster.ProjectName, cluster.ProjectName) ([]api.ProjectDifference, error) {
	return []api.ProjectDifference{{Subject: "variable SENTRY_DSN", Right: "set"},
		{Service: "web", Subject: "replicas of web", Left: "1", Right: "4"}}, nil
}
