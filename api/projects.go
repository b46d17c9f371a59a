package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/cluster"
)

// ComposeService plans, applies and exports Compose projects. Except for exports, the caller must be a developer in
// every app of the project. Each step compares the request with the state, so an interrupted apply can be repeated.
type ComposeService interface {
	// PlanProject changes nothing. What cannot be applied is listed in the plan, and is not an error.
	PlanProject(ctx context.Context, in Project) (*ProjectPlan, error)
	// PrepareProject makes all changes of the plan that need no release of an app: apps, databases, generated values,
	// links, volumes, replica counts, domains and ports. It is KindConflict if the plan is not Project.IfPlan, and
	// changes nothing if the plan has refusals.
	PrepareProject(ctx context.Context, in Project, report func(Progress)) (*DeployResult, error)
	// ApplyService makes at most one release, waits for its rollout, and runs the service if it runs once.
	ApplyService(ctx context.Context, app cluster.AppName, in ApplyService, report func(Progress)) (*DeployResult, error)
	// ExportProject describes a project, or apps. With neither, it describes the apps that are in no project.
	ExportProject(ctx context.Context, project cluster.ProjectName, apps []cluster.AppName) (*ProjectExport, error)
}

const (
	// maxProjectBody limits a project with its files.
	maxProjectBody = 32 << 20
	formType       = "multipart/form-data"
)

type exportInput struct {
	Project cluster.ProjectName `query:"project" doc:"The project's name"`
	Apps    []cluster.AppName   `query:"app,explode" maxItems:"200" doc:"The apps to describe"`
}

var (
	prepareProjectRoute = rest.Spec{
		Method: http.MethodPost, Path: "/v1/projects/prepare", Name: "prepare-project",
		Summary: "Create the apps, databases, volumes, links and domains of a project", Describe: describeProject,
		Accepts: []string{rest.JSONType}, Unlimited: true, Rule: rest.AgentsWrite(rest.Filtered(cluster.RoleDeveloper)),
	}
	planProjectRoute = rest.Spec{
		Method: http.MethodPost, Path: "/v1/projects/plan", Name: "plan-project",
		Summary: "Compare a Compose project with the cluster", Describe: describePlan,
		Accepts: []string{rest.JSONType}, Unlimited: true, Rule: rest.AgentsRead(rest.Filtered(cluster.RoleDeveloper)),
	}
	applyServiceRoute = rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/apply", Name: "apply-service",
		Summary: "Release a service of a project (parts: service, as JSON: ApplyService; source, an optional gzipped tar)",
		Accepts: []string{formType}, Unlimited: true, Rule: rest.AgentsWrite(rest.OnApp(cluster.RoleDeveloper)),
		Describe: func(op *huma.Operation, r huma.Registry) { op.Extensions = embeddedJSON[ApplyService](r) },
	}
	exportProjectRoute = rest.Declare[exportInput, *ProjectExport]("GET /v1/projects/export", "export-project",
		"Describe apps as a Compose project", rest.Filtered(cluster.RoleViewer))
)

func describePlan(op *huma.Operation, r huma.Registry) {
	describeProject(op, r)
	op.Responses["200"] = &huma.Response{Description: "The plan", Content: map[string]*huma.MediaType{
		rest.JSONType: {Schema: r.Schema(reflect.TypeFor[ProjectPlan](), true, "ProjectPlan")}}}
}

func addProjectRoutes(t *rest.Table, s ComposeService) {
	lines := map[string]*huma.Response{"200": {Description: rest.NDJSON.Description, Content: map[string]*huma.MediaType{rest.NDJSON.MediaType: {}}}}
	rest.Raw(t, planProjectRoute, nil, func(c echo.Context) error {
		var in Project
		if err := decodeProject(c.Request().Body, &in); err != nil {
			return err
		}
		out, err := s.PlanProject(c.Request().Context(), in)
		if err != nil {
			return err
		}
		if !out.AcceptsShown { // an older server may lead by the time that the client sends the field back
			for i := range out.Services {
				out.Services[i].Separated = nil
			}
		}
		return c.JSON(http.StatusOK, out)
	})
	rest.Raw(t, prepareProjectRoute, lines, func(c echo.Context) error {
		var in Project
		if err := decodeProject(c.Request().Body, &in); err != nil {
			return err
		}
		return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
			return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.PrepareProject(ctx, in, report) })
		})
	})
	rest.Raw(t, applyServiceRoute,
		lines, func(c echo.Context) error { return serveApply(c, s) })
	rest.Handle(t, exportProjectRoute, s.ExportProject)
}

// describeProject describes a route whose body is a Project. The service checks the roles in its apps.
func describeProject(op *huma.Operation, r huma.Registry) {
	op.RequestBody.Content[rest.JSONType].Schema = r.Schema(reflect.TypeFor[Project](), true, "Project")
}

// decodeProject reads exactly one JSON value. Errors do not quote the body, which has secrets.
func decodeProject(r io.Reader, into any) error {
	body := &io.LimitedReader{R: r, N: maxProjectBody}
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, more := d.Token(); more != io.EOF {
			err = errors.New("more than one value")
		}
	}
	switch {
	case body.N == 0:
		return cluster.Invalid("body", "the project is too large").Because("the limit is %d MiB", maxProjectBody>>20)
	case err != nil:
		return cluster.Invalid("body", "invalid request").Because("the body is not a project of this version of paas").
			WithFix("compare the versions of the CLI and the server", "paas version").Wrap(err)
	}
	return nil
}

func serveApply(c echo.Context, s ComposeService) error {
	var in ApplyService
	parts, err := readFirstPart(c, "service", &in)
	if err != nil {
		return err
	}
	switch part, err := parts.NextPart(); {
	case err == nil && part.FormName() == "source":
		in.Source = part
	case err != io.EOF:
		return cluster.Invalid("body", "invalid request").Because("only the part source may follow service").Wrap(err)
	}
	return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
		if in.Source != nil {
			in.Source = uploadReader(in.Source, c.Request(), w)
		}
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.ApplyService(ctx, rest.AppOf(c), in, report)
		})
	})
}

func (c *Client) PlanProject(ctx context.Context, in Project) (*ProjectPlan, error) {
	return rest.Call[*ProjectPlan](ctx, c.rest, planProjectRoute.At().WithBody(in))
}

func (c *Client) PrepareProject(ctx context.Context, in Project, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, prepareProjectRoute.At().WithBody(in), report)
}

func (c *Client) ApplyService(ctx context.Context, app cluster.AppName, in ApplyService, report func(Progress)) (*DeployResult, error) {
	r, w := io.Pipe()
	defer r.Close() // ends the writer if the server does not read the source
	form := multipart.NewWriter(w)
	go func() { w.CloseWithError(writeApply(form, in)) }()
	return c.repeatable(ctx, applyServiceRoute.At(string(app)).WithUpload(form.FormDataContentType(), r), report)
}

func writeApply(form *multipart.Writer, in ApplyService) error {
	part, err := form.CreateFormField("service")
	if err == nil {
		err = json.NewEncoder(part).Encode(in)
	}
	if err == nil && in.Source != nil {
		if part, err = form.CreateFormFile("source", "source.tar.gz"); err == nil {
			_, err = io.Copy(part, in.Source)
		}
	}
	if err != nil {
		return err
	}
	return form.Close()
}

func (c *Client) ExportProject(ctx context.Context, project cluster.ProjectName, apps []cluster.AppName) (*ProjectExport, error) {
	return exportProjectRoute.Call(ctx, c.rest, exportInput{project, apps})
}
