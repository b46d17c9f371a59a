package api

import (
	"context"
	"encoding/json"
	"io"
	"iter"
	"mime/multipart"
	"net/http"

	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/cluster"
)

// ProjectTaskService applies a whole project in a task, which does what a client can do with ComposeService.
type ProjectTaskService interface {
	// ApplyProject reads the sources, starts the task, and follows it. Progress.Service tells the services apart. An error
	// with CodeApplySingly means that nothing was changed.
	ApplyProject(ctx context.Context, in Project, sources Uploads, report func(Progress)) (*DeployResult, error)
}

// CodeApplySingly is the error code of a project that cannot be applied in a task now, but with ComposeService.
const CodeApplySingly = "apply_singly"

// Uploads yields the files of a request in turn, and ends after an error.
type Uploads = iter.Seq2[Upload, error]

// An Upload is a file of a request. In an apply, it is the ApplyService.Source of the service Name.
type Upload struct {
	Name    string
	Content io.Reader
}

var applyProjectRoute = rest.Spec{
	Method: http.MethodPost, Path: "/v1/projects/apply", Name: "apply-project",
	Summary: "Apply a project in a task (parts: project, as JSON: Project; source, with a service as its file name)",
	Accepts: []string{formType}, Unlimited: true, Rule: rest.AgentsWrite(rest.Filtered(cluster.RoleDeveloper)),
}

func addProjectTaskRoutes(t *rest.Table, s ProjectTaskService) {
	rest.Raw(t, applyProjectRoute, progressResponses(), func(c echo.Context) error {
		var in Project
		parts, err := readFirstPart(c, "project", &in)
		if err != nil {
			return err
		}
		return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
			return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
				return s.ApplyProject(ctx, in, sourcesIn(parts, c.Request(), w), report)
			})
		})
	})
}

// readFirstPart decodes the JSON that begins a multipart body, and returns the reader of the other parts.
func readFirstPart(c echo.Context, name string, into any) (*multipart.Reader, error) {
	r := c.Request()
	if r.ProtoMajor == 1 { // an unread source would be taken for the next request
		c.Response().Header().Set("Connection", "close")
	}
	var part *multipart.Part
	parts, err := r.MultipartReader()
	if err == nil {
		part, err = parts.NextPart()
	}
	if err != nil || part.FormName() != name {
		return nil, cluster.Invalid("body", "invalid request").Because("the body must be %s, starting with the part %s", formType, name).Wrap(err)
	}
	return parts, decodeProject(part, into)
}

func sourcesIn(parts *multipart.Reader, r *http.Request, w *rest.StreamWriter) Uploads {
	return func(yield func(Upload, error) bool) {
		for {
			switch part, err := parts.NextPart(); {
			case err == io.EOF:
				return
			case err != nil || part.FormName() != "source":
				yield(Upload{}, cluster.Invalid("body", "invalid request").Because("only complete parts named source may follow project").Wrap(err))
				return
			case !yield(Upload{part.FileName(), uploadReader(part, r, w)}, nil):
				return
			}
		}
	}
}

func (c *Client) ApplyProject(ctx context.Context, in Project, sources Uploads, report func(Progress)) (*DeployResult, error) {
	r, w := io.Pipe()
	defer r.Close() // ends the writer if the server does not read the sources
	form := multipart.NewWriter(w)
	go func() { w.CloseWithError(writeProject(form, in, sources)) }()
	send := func(ctx context.Context, q rest.Request, report func(Progress)) (*DeployResult, error) {
		q.MediaType = form.FormDataContentType()
		return c.upload(ctx, q, r, report)
	}
	return c.followTask(ctx, send, applyProjectRoute.At(), report)
}

func writeProject(form *multipart.Writer, in Project, sources Uploads) error {
	part, err := form.CreateFormField("project")
	if err == nil {
		err = json.NewEncoder(part).Encode(in)
	}
	if err != nil {
		return err
	}
	if sources == nil {
		return form.Close()
	}
	for source, err := range sources {
		if err == nil {
			part, err = form.CreateFormFile("source", source.Name)
		}
		if err == nil {
			_, err = io.Copy(part, source.Content)
		}
		if err != nil {
			return err
		}
	}
	return form.Close()
}
