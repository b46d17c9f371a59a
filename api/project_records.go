package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"paas/api/rest"
	"paas/cluster"
)

// ProjectRecordService manages projects as a whole. A caller sees a project through a role in it or in one of its apps,
// and sees only those apps. An unknown project is KindNotFound.
type ProjectRecordService interface {
	// Projects lists projects and environments by name.
	Projects(ctx context.Context) ([]ProjectSummary, error)
	Project(ctx context.Context, name cluster.ProjectName) (*ProjectInfo, error)
	// CreateProject needs the cluster-wide developer role, and the owner role in the apps that it adopts.
	CreateProject(ctx context.Context, in CreateProject) (*ProjectInfo, error)
	UpdateProject(ctx context.Context, name cluster.ProjectName, in UpdateProject) (*ProjectInfo, error)
	// DestroyProject returns when the project's apps are gone. confirm must be its name. With data, its volumes are
	// destroyed too. It is KindConflict if the project is protected, has environments, or is used by another app.
	DestroyProject(ctx context.Context, name, confirm cluster.ProjectName, data bool) error
	// ProjectFile reveals the stored Compose file, which is audited. It is KindNotFound if there is none.
	ProjectFile(ctx context.Context, name cluster.ProjectName) (*ProjectFile, error)
}

// ProjectSummary is the short form of a project or an environment.
type ProjectSummary struct {
	Name cluster.ProjectName `json:"name"`
	ID   cluster.ProjectID   `json:"id,omitempty" doc:"A later project with the same name has another"`
	// Title, Parent, Review, Cloning, Protected and Template are those of cluster.Project.
	Title     string                 `json:"title,omitempty" doc:"The display name"`
	Parent    cluster.ProjectName    `json:"parent,omitempty"`
	Review    *cluster.ProjectReview `json:"review,omitempty"`
	Cloning   cluster.ProjectName    `json:"cloning,omitempty"`
	Protected bool                   `json:"protected,omitempty"`
	Template  string                 `json:"template,omitempty"`
	// Repository is the URL of its Git source. Held is set while a commit waits for approval.
	Repository string `json:"repository,omitempty"`
	Held       bool   `json:"held,omitempty"`
	// Health is the worst of its services, and "off" without any.
	Health AppHealth `json:"health" enum:"failing,degraded,changing,healthy,off"`
	// Services are sorted by name.
	Services []ServiceSummary `json:"services"`
}

// DisplayName returns the title, or else the name.
func (p *ProjectSummary) DisplayName() string { return cmp.Or(p.Title, string(p.Name)) }

// ServiceSummary is the short form of a project's app.
type ServiceSummary struct {
	Service string     `json:"service"`
	App     AppSummary `json:"app"`
}

// ProjectInfo describes a project.
type ProjectInfo struct {
	ProjectSummary
	// Role is the caller's role in the project itself.
	Role cluster.Role `json:"role"`
	// GitURL is the remote for pushing a repository with a Compose file.
	GitURL string `json:"git_url,omitempty"`
	// Apps are in the order of their releases.
	Apps []AppInfo `json:"apps"`
	// Family has the project's root and all of its environments, including this one.
	Family []ProjectSummary `json:"family"`
	// Volumes are those of its apps, and Domains their custom domains and paths.
	Volumes []cluster.Volume `json:"volumes,omitempty"`
	Domains []cluster.Domain `json:"domains,omitempty"`
	// Notes tell how to sign in to a template.
	Notes []string `json:"notes,omitempty"`
	// Fixes has the commands of the notes as data.
	Fixes   cluster.Fixes `json:"fixes,omitempty"`
	HasFile bool          `json:"has_file,omitempty"`
	// HasCommits is set if its remote has a branch or a tag.
	HasCommits bool `json:"has_commits,omitempty"`
	// HasFormerConfig is set if a destroyed project of this name has left shared variables.
	HasFormerConfig bool `json:"has_former_config,omitempty"`
	// HaltedAt is the app whose release of the shared variables has failed. Later apps keep their old values meanwhile.
	HaltedAt cluster.AppName `json:"halted_at,omitempty"`
}

// Destruction describes what destroying the project deletes. data is that of DestroyProject.
func (p *ProjectInfo) Destruction(data bool) string {
	var names, volumes []string
	for _, a := range p.Apps {
		names = append(names, string(a.Name))
	}
	for _, e := range p.Family {
		if e.Review != nil && e.Parent == p.Name {
			names = append(names, "the review environment "+string(e.Name))
		}
	}
	if p.HasCommits {
		names = append(names, "its pushed commits")
	}
	for _, v := range p.Volumes {
		volumes = append(volumes, fmt.Sprintf("%s of %s", v.Name, v.App))
	}
	text := "this permanently deletes project " + string(p.Name)
	if names != nil {
		text += " with " + strings.Join(names, ", ")
	}
	switch {
	case volumes == nil:
		return text
	case data:
		return text + ", and all data in the volumes " + strings.Join(volumes, ", ")
	}
	return text + "; its volumes are kept"
}

// CreateProject asks for a new project.
type CreateProject struct {
	Name  cluster.ProjectName `json:"name"`
	Adopt []cluster.AppName   `json:"adopt,omitempty" maxItems:"200" doc:"Existing apps and databases to add"`
}

// UpdateProject makes exactly one change.
type UpdateProject struct {
	Protected     *bool             `json:"protected,omitempty"`
	Add           []cluster.AppName `json:"add,omitempty" maxItems:"200" doc:"Existing apps and databases to add"`
	Remove        cluster.AppName   `json:"remove,omitempty" doc:"An added app to take out; it keeps running"`
	Title         *string           `json:"title,omitempty" doc:"A new display name; an empty one removes it"`
	RestoreConfig bool              `json:"restore_config,omitempty" doc:"Take over the shared variables that a destroyed project of this name has left"`
}

// ProjectAccessService manages the roles in a project. They cover its present and future apps, and its environments.
type ProjectAccessService interface {
	// ProjectAccess lists the users by name.
	ProjectAccess(ctx context.Context, name cluster.ProjectName) ([]Access, error)
	// SetProjectAccess and RemoveProjectAccess need the owner role in the project.
	SetProjectAccess(ctx context.Context, name cluster.ProjectName, user cluster.UserName, in SetAccess) (*Access, error)
	RemoveProjectAccess(ctx context.Context, name cluster.ProjectName, user cluster.UserName) error
}

// ProjectConfigService manages the shared variables of a project, which reach all of its apps but no database. An app's
// own value wins.
type ProjectConfigService interface {
	ProjectConfig(ctx context.Context, name cluster.ProjectName) ([]ConfigKey, error)
	// ProjectConfigValues reveals the values, which is audited. Templates are not expanded.
	ProjectConfigValues(ctx context.Context, name cluster.ProjectName) (map[string]string, error)
	// ChangeProjectConfig returns at once. The leader then releases one app after the other, and stops at a failure.
	// Setting the present values again releases the apps that do not have them.
	ChangeProjectConfig(ctx context.Context, name cluster.ProjectName, in ChangeConfig) error
	// WatchProjectConfig follows those releases. It returns the failure of one.
	WatchProjectConfig(ctx context.Context, name cluster.ProjectName, report func(Progress)) (*DeployResult, error)
}

type inProject struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
}

type projectBody[T any] struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
	Body    T
}

type destroyProjectInput struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
	Confirm cluster.ProjectName `query:"confirm" doc:"The project's name again"`
	Data    bool                `query:"data" doc:"Also destroy its volumes and databases' data"`
}

type projectUserInput struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
	User    cluster.UserName    `path:"user" doc:"The user's name"`
}

type setProjectAccessInput struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
	User    cluster.UserName    `path:"user" doc:"The user's name"`
	Body    SetAccess
}

// These routes admit a role anywhere. The services and the commands check the role in the project.
var (
	listProjectsRoute = rest.Declare[noInput, []ProjectSummary]("GET /v1/projects", "list-projects",
		"List projects and their environments", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
	showProjectRoute = rest.Declare[inProject, *ProjectInfo]("GET /v1/projects/{project}/status", "show-project",
		"Show a project with its apps", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
	createProjectRoute = rest.Declare[withBody[CreateProject], *ProjectInfo]("POST /v1/projects", "create-project",
		"Create a project", rest.OnCluster(cluster.RoleDeveloper))
	updateProjectRoute = rest.Declare[projectBody[UpdateProject], *ProjectInfo]("PATCH /v1/projects/{project}", "update-project",
		"Protect a project, or add or remove apps", rest.Filtered(cluster.RoleDeveloper))
	destroyProjectRoute = rest.Declare[destroyProjectInput, rest.NoContent]("DELETE /v1/projects/{project}", "destroy-project",
		"Destroy a project with its apps", rest.Filtered(cluster.RoleOperator)).WithTimeout(rest.LongTimeout)
	revealProjectFileRoute = rest.Declare[inProject, *ProjectFile]("GET /v1/projects/{project}/file", "reveal-project-file",
		"Reveal the stored Compose file of a project (audited)", rest.Filtered(cluster.RoleDeveloper))

	listProjectAccessRoute = rest.Declare[inProject, []Access]("GET /v1/projects/{project}/access", "list-project-access",
		"List users and their roles in a project", rest.Filtered(cluster.RoleViewer))
	setProjectAccessRoute = rest.Declare[setProjectAccessInput, *Access]("PUT /v1/projects/{project}/access/{user}",
		"set-project-access", "Grant a user a role in a project", rest.Filtered(cluster.RoleOwner))
	removeProjectAccessRoute = rest.Declare[projectUserInput, rest.NoContent]("DELETE /v1/projects/{project}/access/{user}",
		"remove-project-access", "Revoke a user's role in a project", rest.Filtered(cluster.RoleOwner))

	listProjectConfigRoute = rest.Declare[inProject, []ConfigKey]("GET /v1/projects/{project}/config", "list-project-config",
		"List shared variables, without values", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
	exportProjectConfigRoute = rest.Declare[inProject, map[string]string]("GET /v1/projects/{project}/environment",
		"export-project-config", "Reveal all shared variables (audited)", rest.Filtered(cluster.RoleDeveloper))
	changeProjectConfigRoute = rest.Declare[projectBody[ChangeConfig], rest.NoContent]("PATCH /v1/projects/{project}/config",
		"change-project-config", "Set and unset shared variables", rest.Filtered(cluster.RoleDeveloper))
	watchProjectConfigRoute = rest.Declare[inProject, Progress]("GET /v1/projects/{project}/config/progress",
		"watch-project-config", "Follow the releases of changed shared variables", rest.Filtered(cluster.RoleDeveloper))
)

func addProjectRecordRoutes(t *rest.Table, s *Services) {
	rest.Handle(t, listProjectsRoute, s.ProjectRecords.Projects)
	rest.Handle(t, showProjectRoute, s.ProjectRecords.Project)
	rest.Handle(t, createProjectRoute, s.ProjectRecords.CreateProject)
	rest.Handle(t, updateProjectRoute, s.ProjectRecords.UpdateProject)
	rest.Perform(t, destroyProjectRoute, s.ProjectRecords.DestroyProject)
	rest.Handle(t, revealProjectFileRoute, s.ProjectRecords.ProjectFile)
	rest.Handle(t, listProjectAccessRoute, s.ProjectAccess.ProjectAccess)
	rest.Handle(t, setProjectAccessRoute, s.ProjectAccess.SetProjectAccess)
	rest.Perform(t, removeProjectAccessRoute, s.ProjectAccess.RemoveProjectAccess)
	rest.Handle(t, listProjectConfigRoute, s.ProjectConfig.ProjectConfig)
	rest.Handle(t, exportProjectConfigRoute, s.ProjectConfig.ProjectConfigValues)
	rest.Perform(t, changeProjectConfigRoute, s.ProjectConfig.ChangeProjectConfig)
	handleProgress(t, watchProjectConfigRoute, s.ProjectConfig.WatchProjectConfig)
}

func (c *Client) Projects(ctx context.Context) ([]ProjectSummary, error) {
	return listProjectsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) Project(ctx context.Context, name cluster.ProjectName) (*ProjectInfo, error) {
	return showProjectRoute.Call(ctx, c.rest, inProject{name})
}

func (c *Client) CreateProject(ctx context.Context, in CreateProject) (*ProjectInfo, error) {
	return createProjectRoute.Call(ctx, c.rest, withBody[CreateProject]{in})
}

func (c *Client) UpdateProject(ctx context.Context, name cluster.ProjectName, in UpdateProject) (*ProjectInfo, error) {
	return updateProjectRoute.Call(ctx, c.rest, projectBody[UpdateProject]{name, in})
}

func (c *Client) DestroyProject(ctx context.Context, name, confirm cluster.ProjectName, data bool) error {
	return destroyProjectRoute.Send(ctx, c.rest, destroyProjectInput{name, confirm, data})
}

func (c *Client) ProjectFile(ctx context.Context, name cluster.ProjectName) (*ProjectFile, error) {
	return revealProjectFileRoute.Call(ctx, c.rest, inProject{name})
}

func (c *Client) ProjectAccess(ctx context.Context, name cluster.ProjectName) ([]Access, error) {
	return listProjectAccessRoute.Call(ctx, c.rest, inProject{name})
}

func (c *Client) SetProjectAccess(ctx context.Context, name cluster.ProjectName, user cluster.UserName, in SetAccess) (*Access, error) {
	return setProjectAccessRoute.Call(ctx, c.rest, setProjectAccessInput{name, user, in})
}

func (c *Client) RemoveProjectAccess(ctx context.Context, name cluster.ProjectName, user cluster.UserName) error {
	return removeProjectAccessRoute.Send(ctx, c.rest, projectUserInput{name, user})
}

func (c *Client) ProjectConfig(ctx context.Context, name cluster.ProjectName) ([]ConfigKey, error) {
	return listProjectConfigRoute.Call(ctx, c.rest, inProject{name})
}

func (c *Client) ProjectConfigValues(ctx context.Context, name cluster.ProjectName) (map[string]string, error) {
	return exportProjectConfigRoute.Call(ctx, c.rest, inProject{name})
}

func (c *Client) ChangeProjectConfig(ctx context.Context, name cluster.ProjectName, in ChangeConfig) error {
	return changeProjectConfigRoute.Send(ctx, c.rest, projectBody[ChangeConfig]{name, in})
}

func (c *Client) WatchProjectConfig(ctx context.Context, name cluster.ProjectName, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, watchProjectConfigRoute.Request(inProject{name}), report)
}
