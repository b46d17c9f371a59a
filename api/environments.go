package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// EnvironmentService plans clones and promotions of projects, and compares projects. It changes nothing: a task with the
// step Clone or PromoteProject does the work, so that it survives a leader change.
type EnvironmentService interface {
	// PlanClone lists what cannot be cloned as refusals of the plan.
	PlanClone(ctx context.Context, in CloneProject) (*ClonePlan, error)
	// PlanPromotion fails if any service cannot be promoted.
	PlanPromotion(ctx context.Context, in PromoteProject) (*PromotionPlan, error)
	// DiffProjects lists differences by service. It compares the values of variables only for a caller who may read them.
	DiffProjects(ctx context.Context, name, other cluster.ProjectName) ([]ProjectDifference, error)
}

// CloneProject asks for a new environment that runs the images of a project.
type CloneProject struct {
	From        cluster.ProjectName `json:"from"`
	Environment string              `json:"environment" doc:"Such as staging; the clone is named after the project and this"`
	Inherit     []string            `json:"inherit,omitempty" maxItems:"1000" doc:"Variables, generated secrets and files to copy; * matches any part of a variable's name"`
	CopyData    bool                `json:"copy_data,omitempty" doc:"Fill databases and volumes from the latest backups"`
	IfPlan      string              `json:"if_plan,omitempty" doc:"The ID of the accepted plan"`
}

// ClonePlan describes a clone.
type ClonePlan struct {
	ProjectPlan
	// Inherited and Omitted name the variables and files that the clone gets because of CloneProject.Inherit, and those
	// that it does not get. Secrets names those that are generated again unless they are inherited. All are sorted.
	Inherited []string `json:"inherited,omitempty"`
	Omitted   []string `json:"omitted,omitempty"`
	Secrets   []string `json:"secrets,omitempty"`
}

// PromoteProject asks to release the images of one project in another.
type PromoteProject struct {
	From cluster.ProjectName `json:"from"`
	To   cluster.ProjectName `json:"to"`
	// Releases limits the promotion to these services and their releases in From, as PromotionPlan.Releases has them.
	Releases map[string]cluster.ReleaseVersion `json:"releases,omitempty"`
	Anyway   bool                              `json:"anyway,omitempty" doc:"Accept images that were built with other values"`
}

// PromotionPlan lists the services of two projects, in the order of their releases.
type PromotionPlan struct {
	Services []ServicePromotion `json:"services"`
}

// ServicePromotion is the promotion of one service.
type ServicePromotion struct {
	Service string          `json:"service"`
	From    cluster.AppName `json:"from,omitempty"`
	To      cluster.AppName `json:"to,omitempty"`
	// Skipped is the reason why the service gets no release, or "". The other fields are empty then.
	Skipped     string                 `json:"skipped,omitempty"`
	Fix         *cluster.Fix           `json:"fix,omitempty" doc:"The command that promotes a skipped service"`
	Release     cluster.ReleaseVersion `json:"release,omitempty"`
	Preview     *Preview               `json:"preview,omitempty"`
	Rehearsable bool                   `json:"rehearsable,omitempty" doc:"The release has a migration or a web process"`
}

// Releases returns the releases that p promotes, by service.
func (p *PromotionPlan) Releases() map[string]cluster.ReleaseVersion {
	all := map[string]cluster.ReleaseVersion{}
	for _, s := range p.Services {
		if s.Skipped == "" {
			all[s.Service] = s.Release
		}
	}
	return all
}

// ProjectDifference is a setting that differs between two projects. It contains no values of variables.
type ProjectDifference struct {
	// Service is "" for a shared variable.
	Service string `json:"service,omitempty"`
	Subject string `json:"subject"` // "image", "replicas of web", "variable TOKEN"
	// Left and Right are "" where the project lacks the setting.
	Left  string `json:"left"`
	Right string `json:"right"`
}

type diffInput struct {
	Project cluster.ProjectName `path:"project" doc:"The project's name"`
	Other   cluster.ProjectName `path:"other" doc:"The project to compare it with"`
}

var (
	planCloneRoute = rest.Declare[withBody[CloneProject], *ClonePlan]("POST /v1/clones/plan", "plan-clone",
		"Plan a new environment of a project", rest.Filtered(cluster.RoleDeveloper)).WithTimeout(rest.LongTimeout)
	planPromotionRoute = rest.Declare[withBody[PromoteProject], *PromotionPlan]("POST /v1/promotions/plan", "plan-promotion",
		"Plan the release of one project's images in another", rest.Filtered(cluster.RoleDeveloper))
	diffProjectsRoute = rest.Declare[diffInput, []ProjectDifference]("GET /v1/projects/{project}/diff/{other}", "diff-projects",
		"Compare two projects", rest.Filtered(cluster.RoleViewer))
)

func addEnvironmentRoutes(t *rest.Table, s EnvironmentService) {
	rest.Handle(t, planCloneRoute, s.PlanClone)
	rest.Handle(t, planPromotionRoute, s.PlanPromotion)
	rest.Handle(t, diffProjectsRoute, s.DiffProjects)
}

func (c *Client) PlanClone(ctx context.Context, in CloneProject) (*ClonePlan, error) {
	return planCloneRoute.Call(ctx, c.rest, withBody[CloneProject]{in})
}

func (c *Client) PlanPromotion(ctx context.Context, in PromoteProject) (*PromotionPlan, error) {
	return planPromotionRoute.Call(ctx, c.rest, withBody[PromoteProject]{in})
}

func (c *Client) DiffProjects(ctx context.Context, name, other cluster.ProjectName) ([]ProjectDifference, error) {
	return diffProjectsRoute.Call(ctx, c.rest, diffInput{name, other})
}
