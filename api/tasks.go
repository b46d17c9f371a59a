package api

import (
	"bytes"
	"context"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"paas/api/rest"
	"paas/cluster"
)

// TaskService runs long operations in the background. A task has the rights of the token that started it, and ends if
// that is revoked. Only its user and cluster-wide developers can see it.
type TaskService interface {
	// StartTask returns when the first step has begun. If that step is refused, it returns the step's error.
	StartTask(ctx context.Context, in StartTask) (*TaskInfo, error)
	// Tasks returns the tasks in progress, without their output.
	Tasks(ctx context.Context) ([]TaskInfo, error)
	Task(ctx context.Context, id cluster.TaskID) (*TaskInfo, error)
	// CancelTask stops the current step, and rolls back its deployments and copies. Finished steps are not undone,
	// and a step that can no longer be undone is finished.
	CancelTask(ctx context.Context, id cluster.TaskID) error
}

// StartTask lists steps that run in order, until one fails.
type StartTask struct {
	Steps []TaskStep `json:"steps" minItems:"1" maxItems:"10" nullable:"false"`
	Notes []string   `json:"notes,omitempty" maxItems:"20" doc:"Texts to show with the result"`
}

// TaskStep is one operation. Exactly one of the fields after Volume is set; most are the body of the operation's route.
type TaskStep struct {
	App    cluster.AppName    `json:"app,omitempty" doc:"The app or database; omit it for a new database and a project"`
	Volume cluster.VolumeName `json:"volume,omitempty" doc:"The volume of a backup or a copy"`

	Git            *DeployGit      `json:"git,omitempty"`
	Image          *DeployImage    `json:"image,omitempty"`
	Promote        *Promote        `json:"promote,omitempty"`
	Rollback       *Rollback       `json:"rollback,omitempty"`
	DataRollback   *DataRollback   `json:"data_rollback,omitempty" doc:"Roll back the code together with the databases and volumes"`
	Link           *CreateLink     `json:"link,omitempty"`
	Database       *CreateService  `json:"database,omitempty"`
	Standby        *ChangeStandby  `json:"standby,omitempty"`
	Upgrade        *UpgradeService `json:"upgrade,omitempty"`
	Backup         *BackUp         `json:"backup,omitempty"`
	Copy           *CopyVolume     `json:"copy,omitempty"`
	Project        *TaskProject    `json:"project,omitempty" doc:"Apply a Project that needs no local files"`
	Clone          *CloneProject   `json:"clone,omitempty" doc:"Create an environment of a project"`
	PromoteProject *PromoteProject `json:"promote_project,omitempty" doc:"Release the images of one project in another"`
	Sample         bool            `json:"sample,omitempty" doc:"Deploy the sample site"`
	Source         bool            `json:"source,omitempty" doc:"Resume the app's new Git source, and follow its first deployment"`
	Rebuild        bool            `json:"rebuild,omitempty" doc:"Rebuild the current release"`
	Redeploy       bool            `json:"redeploy,omitempty" doc:"Rebuild the current release, or restart it if nothing is new"`
	Rotate         bool            `json:"rotate,omitempty" doc:"Rotate the database's password"`
}

// TaskProject is a Project that is decoded like the body of its own routes.
type TaskProject struct{ Project }

// Schema leaves the validation to UnmarshalJSON, whose errors quote no secrets.
func (TaskProject) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true}
}

func (p *TaskProject) UnmarshalJSON(b []byte) error {
	return decodeProject(bytes.NewReader(b), &p.Project)
}

// StepInfo describes a step without its secrets.
type StepInfo struct {
	Kind string          `json:"kind" doc:"deploy, rehearsal, rollback, link, database, standby, upgrade, backup, copy, project, rebuild or rotate"`
	App  cluster.AppName `json:"app,omitempty"`
	// Action is that of a standby, an upgrade, a backup or a copy, "in-place" for a restore in place, "restore" for a
	// database from a backup, and "clone" or "promote" for a project.
	Action string `json:"action,omitempty"`
	// Name is the project, the new volume, the target of a link, or the source of a promotion or a restored database.
	Name string `json:"name,omitempty"`
	// Title describes the step as it was started, as in "restore volume data of blog". Only the server sets it.
	Title string `json:"title,omitempty"`
}

// Operation returns the JSON name of the field that selects the operation of s, or "" if none is set.
func (s TaskStep) Operation() string {
	for field, value := range reflect.ValueOf(s).Fields() {
		if value.Kind() != reflect.String && !value.IsZero() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			return name
		}
	}
	return ""
}

// Describe returns the description of s, and the route whose rule authorizes it.
func (s TaskStep) Describe() (info StepInfo, route rest.Route, err error) {
	count := 0
	is := func(set bool, kind string, spec rest.Spec) bool {
		if set {
			count, info = count+1, StepInfo{Kind: kind, App: s.App}
			spec.Rule(&route)
		}
		return set
	}
	is(s.Git != nil, "deploy", deployGitRoute.Spec)
	is(s.Image != nil, "deploy", deployRoute)
	is(s.Rollback != nil, "deploy", rollbackRoute.Spec)
	is(s.DataRollback != nil, "rollback", rollbackRoute.Spec)
	is(s.Sample, "deploy", deployRoute)
	is(s.Source, "deploy", watchDeploymentRoute.Spec)
	is(s.Redeploy, "deploy", rebuildRoute.Spec)
	is(s.Rebuild, "rebuild", rebuildRoute.Spec)
	is(s.Rotate, "rotate", rotatePasswordRoute.Spec)
	if is(s.Promote != nil, "deploy", promoteRoute.Spec) {
		info.Name = string(s.Promote.From)
	}
	if s.rehearses() {
		info.Kind = "rehearsal"
	}
	if is(s.Link != nil, "link", linkRoute.Spec) {
		info.Name = string(s.Link.To)
	}
	if is(s.Standby != nil, "standby", changeStandbyRoute.Spec) {
		info.Action = s.Standby.Action
	}
	if is(s.Upgrade != nil, "upgrade", upgradeServiceRoute.Spec) {
		info.Action = s.Upgrade.Action
	}
	if is(s.Backup != nil, "backup", backUpVolumeRoute.Spec) {
		info.Action = s.Backup.Action
	}
	if is(s.Project != nil, "project", prepareProjectRoute) {
		info.Name = string(s.Project.Name)
	}
	if is(s.Clone != nil, "project", planCloneRoute.Spec) {
		info.Action, info.Name = "clone", string(s.Clone.From)
	}
	if is(s.PromoteProject != nil, "project", planPromotionRoute.Spec) {
		info.Action, info.Name = "promote", string(s.PromoteProject.To)
	}
	if is(s.Copy != nil, "copy", copyVolumeRoute.Spec) {
		info.Action, info.Name = s.Copy.Action, string(s.Copy.Name)
		if s.Copy.InPlace {
			info.Action = "in-place"
		}
	}
	inProject := s.Database != nil && s.Database.InProject != "" && s.Database.From == "" // a restore needs a role in the cluster
	if is(inProject, "database", createProjectServiceRoute.Spec) || is(s.Database != nil, "database", createServiceRoute.Spec) {
		if info.App, info.Name = s.Database.Name, string(s.Database.From); info.Name != "" {
			info.Action = CopyRestore
		}
	}
	return info, route, s.validate(count, route)
}

// validate checks a step with count operations, the last of which has route.
func (s TaskStep) validate(count int, route rest.Route) error {
	if count != 1 || route.App != (s.App != "") || (s.Backup != nil || s.Copy != nil) != (s.Volume != "") {
		return cluster.Invalid("task", "the task was not started").
			Because("each step needs exactly one operation, and only the app and volume that it concerns")
	}
	return nil
}

// TaskInfo is the progress or the result of a task.
type TaskInfo struct {
	ID          cluster.TaskID    `json:"id"`
	State       cluster.TaskState `json:"state"`
	Steps       []StepInfo        `json:"steps"`
	Step        int               `json:"step" doc:"Index of the current or last step"`
	Notes       []string          `json:"notes,omitempty"`
	CreatedBy   string            `json:"created_by"`
	CancelledBy string            `json:"cancelled_by,omitempty"`
	CreatedAt   time.Time         `json:"created_at"`
	EndedAt     time.Time         `json:"ended_at,omitzero" required:"false"`
	WaitsFor    cluster.TaskID    `json:"waits_for,omitempty" doc:"An earlier task on the same data"`
	Result      string            `json:"result,omitempty" doc:"The last message of a task that has succeeded"`
	Error       *cluster.Error    `json:"error,omitempty"`
	// Deployments has the builds and deployments of the current or last step, one entry for each app.
	Deployments []DeployResult `json:"deployments,omitempty"`
	// Output is the latest progress under the current leader. Build logs are also kept with their builds.
	Output []Progress `json:"output,omitempty"`
}

type taskInput struct {
	ID cluster.TaskID `path:"id" doc:"The task's ID"`
}

var (
	startTaskRoute = rest.Declare[withBody[StartTask], *TaskInfo]("POST /v1/tasks", "start-task",
		"Run long operations in the background", rest.Filtered(cluster.RoleDeveloper))
	listTasksRoute = rest.Declare[noInput, []TaskInfo]("GET /v1/tasks", "list-tasks",
		"List the tasks in progress", rest.Filtered(cluster.RoleDeveloper))
	showTaskRoute = rest.Declare[taskInput, *TaskInfo]("GET /v1/tasks/{id}", "show-task",
		"Show the progress or the result of a task", rest.Filtered(cluster.RoleDeveloper))
	cancelTaskRoute = rest.Declare[taskInput, rest.NoContent]("POST /v1/tasks/{id}/cancel", "cancel-task",
		"Cancel a task", rest.Filtered(cluster.RoleDeveloper))
)

func addTaskRoutes(t *rest.Table, s TaskService) {
	rest.Handle(t, startTaskRoute, s.StartTask)
	rest.Handle(t, listTasksRoute, s.Tasks)
	rest.Handle(t, showTaskRoute, s.Task)
	rest.Perform(t, cancelTaskRoute, s.CancelTask)
}

func (c *Client) StartTask(ctx context.Context, in StartTask) (*TaskInfo, error) {
	return startTaskRoute.Call(ctx, c.rest, withBody[StartTask]{in})
}

func (c *Client) Tasks(ctx context.Context) ([]TaskInfo, error) {
	return listTasksRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) Task(ctx context.Context, id cluster.TaskID) (*TaskInfo, error) {
	return showTaskRoute.Call(ctx, c.rest, taskInput{id})
}

func (c *Client) CancelTask(ctx context.Context, id cluster.TaskID) error {
	return cancelTaskRoute.Send(ctx, c.rest, taskInput{id})
}
