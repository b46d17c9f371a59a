package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/cluster"
)

// DeployService turns source or an image into a running release. A deployment is
// always named together with its app, so that the caller's right can be checked;
// another app's deployment is KindNotFound. A Client passes the last word (done or
// failed, with the error that is also returned) to report like everything else; a
// service may report one to give it details, and need not.
type DeployService interface {
	// DeploySource builds a gzipped tar of a source tree and rolls it out. Deploys
	// of one app run one after the other; the wait is reported. It returns when the
	// release serves, or with KindBuildFailed, KindRolloutFailed or KindUnplaceable
	// after everything was reverted.
	DeploySource(ctx context.Context, app cluster.AppName, in DeploySource, report func(Progress)) (*DeployResult, error)
	// DeployImage does the same with a prebuilt image.
	DeployImage(ctx context.Context, app cluster.AppName, in DeployImage, report func(Progress)) (*DeployResult, error)
	// WatchDeployment reports progress until the deployment ends; its error is the deployment's.
	WatchDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID, report func(Progress)) error
	// Deployments lists newest first.
	Deployments(ctx context.Context, app cluster.AppName) ([]cluster.Deployment, error)
	CancelDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error
	// PromoteDeployment ends a canary at once: its release replaces the current one.
	PromoteDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error
}

// DeploySource is a deploy of a source tree.
type DeploySource struct {
	Archive     io.Reader `json:"-"` // tar, gzipped
	Commit      string    `json:"commit,omitempty"`
	Description string    `json:"description,omitempty"`
	// Canary is the share of the requests that the release gets until it has shown that it does
	// well: "10%". "" is what paas.toml says, "0" none.
	Canary string `json:"canary,omitempty"`
	// DryRun builds the image, and returns DeployResult.Preview instead of making a release.
	DryRun bool `json:"-"`
	// Rehearse returns DeployResult.Rehearsal instead of making a release. A rehearsal that fails is KindRolloutFailed.
	Rehearse RehearsalMode `json:"-"`
	// AppFolder says that the tree is the app's folder itself: the folder that the app's
	// settings choose is not looked for in it.
	AppFolder bool `json:"app_folder,omitempty"`
	// Fresh asks for base images anew and takes no step of the build from a cache.
	Fresh    bool           `json:"fresh,omitempty"`
	Settings DeploySettings `json:"settings,omitzero" required:"false"`
	// NoTest skips the test step.
	NoTest bool `json:"no_test,omitempty"`
	// CommitInfo describes Commit, and may be nil. An older server ignores it.
	CommitInfo *cluster.CommitInfo `json:"commit_info,omitempty"`
}

// DeployImage is a deploy of a prebuilt image that the engine has or can pull.
type DeployImage struct {
	Image string `json:"image"`
	// Canary is that of DeploySource.
	Canary string `json:"canary,omitempty"`
	// Fresh pulls the image also if the engine has one of that name.
	Fresh bool `json:"fresh,omitempty"`
	// DryRun is that of DeploySource.
	DryRun   bool          `json:"-"`
	Rehearse RehearsalMode `json:"rehearse,omitempty" enum:"isolated,outbound" doc:"Only try the release on copies of the databases"`
	// Config changes the app's config in the same release.
	Config   *ChangeConfig  `json:"config,omitempty"`
	Settings DeploySettings `json:"settings,omitzero" required:"false"`
}

// DeployResult names what a change made; zero fields were not made.
type DeployResult struct {
	App        cluster.AppName        `json:"app"`
	Build      cluster.BuildID        `json:"build,omitempty"`
	Release    cluster.ReleaseVersion `json:"release,omitempty"`
	Deployment cluster.DeploymentID   `json:"deployment,omitempty"`
	URL        string                 `json:"url,omitempty"`
	// Preview is set after a dry run.
	Preview *Preview `json:"preview,omitempty"`
	// Rehearsal is set after a request for a rehearsal.
	Rehearsal *RehearsalResult `json:"rehearsal,omitempty"`
	// Problem is set if a first release is deployed but has failed its first request, as in "web.1 crashed on GET /".
	Problem string `json:"problem,omitempty"`
	// Incidental marks the retry of a failed first release that a link has started. Only the server sets it.
	Incidental bool `json:"-"`
}

// ForOlderClient omits an incidental deployment. A CLI that does not expect one would fail with it, although the link is set.
func (r *DeployResult) ForOlderClient() any {
	if r == nil || !r.Incidental {
		return r
	}
	return &DeployResult{App: r.App, URL: r.URL}
}

type deploymentInput struct {
	App cluster.AppName      `path:"app" doc:"The app's name"`
	ID  cluster.DeploymentID `path:"id" doc:"The deployment's ID"`
}

var (
	deployRoute = rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/deploys", Name: "deploy",
		Summary: "Deploy a source tree (gzipped tar) or a prebuilt image (JSON: DeployImage)",
		Accepts: []string{gzipType, rest.JSONType}, Unlimited: true, Describe: describeDeploy,
		Rule: rest.AgentsWrite(rest.OnApp(cluster.RoleDeveloper)),
	}
	listDeploymentsRoute = rest.Declare[inApp, []cluster.Deployment]("GET /v1/apps/{app}/deployments",
		"list-deployments", "List deployments, newest first", rest.AgentsRead(rest.OnApp(cluster.RoleViewer)))
	// Progress quotes the output of replicas that failed, so reading is not enough.
	watchDeploymentRoute = rest.Declare[deploymentInput, Progress]("GET /v1/apps/{app}/deployments/{id}/watch",
		"watch-deployment", "Follow a deployment until it finishes", rest.AgentsRead(rest.OnApp(cluster.RoleDeveloper)))
	cancelDeploymentRoute = rest.Declare[deploymentInput, rest.NoContent](
		"POST /v1/apps/{app}/deployments/{id}/cancel", "cancel-deployment", "Cancel a deployment and roll it back",
		rest.AgentsWrite(rest.OnApp(cluster.RoleDeveloper)))
	promoteDeploymentRoute = rest.Declare[deploymentInput, rest.NoContent](
		"POST /v1/apps/{app}/deployments/{id}/promote", "promote-deployment",
		"Promote a canary to the current release", rest.AgentsWrite(rest.OnApp(cluster.RoleDeveloper)))
)

// deployRouteFor returns the route of a deployment. Dry runs and rehearsals have their own, because an older server
// would ignore a header, and deploy.
func deployRouteFor(dryRun bool) *rest.Spec {
	s := deployRoute
	if dryRun {
		s.Path, s.Name, s.Summary = s.Path+"/preview", "preview-deploy", "Build like a deploy, and show what the release would do"
	}
	return &s
}

func addDeployRoutes(t *rest.Table, s DeployService) {
	for _, dryRun := range []bool{false, true} {
		stream := &huma.Response{Description: rest.NDJSON.Description, Content: map[string]*huma.MediaType{rest.NDJSON.MediaType: {}}}
		rest.Raw(t, *deployRouteFor(dryRun), map[string]*huma.Response{"200": stream},
			func(c echo.Context) error { return serveDeploy(c, s, dryRun) })
	}
	rest.Handle(t, listDeploymentsRoute, s.Deployments)
	handleWatch(t, watchDeploymentRoute, s.WatchDeployment)
	rest.Perform(t, cancelDeploymentRoute, s.CancelDeployment)
	rest.Perform(t, promoteDeploymentRoute, s.PromoteDeployment)
}

const (
	gzipType = "application/gzip"

	commitHeader      = "Paas-Commit"
	commitInfoHeader  = "Paas-Commit-Info"
	descriptionHeader = "Paas-Description"
	canaryHeader      = "Paas-Canary"
	appFolderHeader   = "Paas-App-Folder"
	settingsHeader    = "Paas-Settings"
	freshHeader       = "Paas-Fresh"
	noTestHeader      = "Paas-No-Test"
	rehearseHeader    = "Paas-Rehearse"
)

// describeDeploy tells what the two kinds of deploy may hold.
func describeDeploy(op *huma.Operation, registry huma.Registry) {
	text := &huma.Schema{Type: huma.TypeString}
	op.Parameters = append(op.Parameters,
		&huma.Param{Name: commitHeader, In: "header", Description: "The commit of the source tree, if any", Schema: text},
		&huma.Param{Name: commitInfoHeader, In: "header", Description: "The subject and author of that commit, as a URL query", Schema: text},
		&huma.Param{Name: descriptionHeader, In: "header", Description: "The release description, URL-encoded", Schema: text},
		&huma.Param{Name: canaryHeader, In: "header", Description: "The initial share of requests for a canary, such as 10%", Schema: text},
		&huma.Param{Name: appFolderHeader, In: "header", Description: "If true, the source tree is the app " +
			"directory, and the app's folder setting is ignored", Schema: text},
		&huma.Param{Name: settingsHeader, In: "header", Description: "DeploySettings as JSON", Schema: text},
		&huma.Param{Name: rehearseHeader, In: "header", Description: "On the preview route: rehearse, isolated or outbound", Schema: text},
		&huma.Param{Name: noTestHeader, In: "header", Description: "If true, skip the test step", Schema: text},
		&huma.Param{Name: freshHeader, In: "header", Description: "If true, pull base images again and build without the cache", Schema: text})
	op.RequestBody.Content[rest.JSONType].Schema = registry.Schema(reflect.TypeFor[DeployImage](), true, "DeployImage")
}

// serveDeploy tells the two kinds of deploy apart by their media type. The
// commit and the description of a source tree travel as headers.
func serveDeploy(c echo.Context, s DeployService, dryRun bool) error {
	r := c.Request()
	appFolder, err := truth(r.Header, appFolderHeader, "app_folder")
	if err != nil {
		return err
	}
	fresh, err := truth(r.Header, freshHeader, "fresh")
	if err != nil {
		return err
	}
	noTest, err := truth(r.Header, noTestHeader, "no_test")
	if err != nil {
		return err
	}
	rehearse := RehearsalMode(r.Header.Get(rehearseHeader))
	if err := rehearse.Validate(); err != nil {
		return err
	} else if rehearse != "" && !dryRun {
		return cluster.Invalid("rehearse", "invalid %s header", rehearseHeader).Because("it is only for the route that ends with /preview")
	}
	if mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); mediaType == rest.JSONType {
		r.Body = http.MaxBytesReader(c.Response(), r.Body, rest.MaxJSONBody)
		in, err := imageOf(r.Body)
		if err != nil {
			return err
		}
		in.DryRun, in.Rehearse = dryRun, cmp.Or(in.Rehearse, rehearse)
		return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
			return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
				return s.DeployImage(ctx, rest.AppOf(c), in, report)
			})
		})
	}
	description, err := url.QueryUnescape(r.Header.Get(descriptionHeader))
	if err != nil {
		return cluster.Invalid("description", "invalid description").Because("it must be URL-encoded")
	}
	settings, err := settingsOf(r.Header)
	if err != nil {
		return err
	}
	info, err := commitInfoOf(r.Header)
	if err != nil {
		return err
	}
	acceptUpload(c)
	in := DeploySource{Commit: r.Header.Get(commitHeader), CommitInfo: info, Description: description, Settings: settings,
		Canary: r.Header.Get(canaryHeader), AppFolder: appFolder, Fresh: fresh, NoTest: noTest, DryRun: dryRun, Rehearse: rehearse}
	return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
		in.Archive = uploadReader(r.Body, r, w)
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.DeploySource(ctx, rest.AppOf(c), in, report)
		})
	})
}

// truth reads a header that is "true" or left out; code is that of its error.
func truth(h http.Header, name, code string) (bool, error) {
	switch h.Get(name) {
	case "":
		return false, nil
	case "true":
		return true, nil
	}
	return false, cluster.Invalid(code, "invalid %s header", name).Because("it must be true or omitted")
}

func commitInfoOf(h http.Header) (*cluster.CommitInfo, error) {
	if h.Get(commitInfoHeader) == "" {
		return nil, nil
	}
	values, err := url.ParseQuery(h.Get(commitInfoHeader))
	if err != nil || !values.Has("subject") || h.Get(commitHeader) == "" {
		return nil, cluster.Invalid("commit", "invalid %s header", commitInfoHeader).
			Because("it must have the form subject=TEXT&author=NAME, and requires the %s header", commitHeader)
	}
	return CleanCommitInfo(values.Get("subject"), values.Get("author")), nil
}

func settingsOf(h http.Header) (s DeploySettings, err error) {
	text := cmp.Or(h.Get(settingsHeader), "{}")
	d := json.NewDecoder(strings.NewReader(text))
	if d.DisallowUnknownFields(); text[0] != '{' || d.Decode(&s) != nil || d.More() {
		return s, cluster.Invalid("process", "invalid %s header", settingsHeader).Because("it must be DeploySettings as JSON")
	}
	return s, nil
}

// imageOf reads the body of a deploy of an image: one JSON value and no more.
func imageOf(body io.Reader) (DeployImage, error) {
	var in DeployImage
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	err := d.Decode(&in)
	if err == nil {
		if _, more := d.Token(); more != io.EOF {
			err = errors.New("more than one value")
		}
	}
	var big *http.MaxBytesError
	switch {
	case errors.As(err, &big):
		return in, err
	case err != nil, in.Image == "":
		return in, cluster.Invalid("image", "invalid request").Because("the body must have the form {\"image\": \"REFERENCE\"}").Wrap(err)
	}
	return in, nil
}

func (c *Client) DeploySource(ctx context.Context, app cluster.AppName, in DeploySource, report func(Progress)) (*DeployResult, error) {
	h := http.Header{}
	if in.Commit != "" {
		h.Set(commitHeader, in.Commit)
	}
	if info := in.CommitInfo; info != nil {
		h.Set(commitInfoHeader, url.Values{"subject": {info.Subject}, "author": {info.Author}}.Encode())
	}
	if in.Description != "" {
		h.Set(descriptionHeader, url.QueryEscape(in.Description))
	}
	if in.Canary != "" {
		h.Set(canaryHeader, in.Canary)
	}
	if in.Settings != (DeploySettings{}) {
		// An older server would ignore the header, but it refuses this change without effect.
		if _, err := c.UpdateApp(ctx, app, UpdateApp{Build: &BuildChange{}}); err != nil {
			return nil, err
		}
		text, _ := json.Marshal(in.Settings) // it has only strings and numbers
		h.Set(settingsHeader, string(text))
	}
	if in.AppFolder {
		h.Set(appFolderHeader, "true")
	}
	if in.Rehearse != "" {
		h.Set(rehearseHeader, string(in.Rehearse))
	}
	if in.NoTest {
		h.Set(noTestHeader, "true")
	}
	if in.Fresh {
		h.Set(freshHeader, "true")
	}
	q := deployRouteFor(in.DryRun || in.Rehearse != "").At(string(app)).WithUpload(gzipType, in.Archive).WithHeader(h)
	if in.DryRun && in.Rehearse == "" {
		return c.deploy(ctx, q, report)
	}
	return c.followTask(ctx, c.deploy, q, report)
}

func (c *Client) DeployImage(ctx context.Context, app cluster.AppName, in DeployImage, report func(Progress)) (*DeployResult, error) {
	q := deployRouteFor(in.DryRun).At(string(app)).WithBody(in)
	if in.DryRun && in.Rehearse == "" {
		return c.progress(ctx, q, report)
	}
	return c.followTask(ctx, c.progress, q, report)
}

func (c *Client) WatchDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID, report func(Progress)) error {
	return c.watch(ctx, watchDeploymentRoute.Request(deploymentInput{app, id}), report)
}

func (c *Client) Deployments(ctx context.Context, app cluster.AppName) ([]cluster.Deployment, error) {
	return listDeploymentsRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) CancelDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error {
	return cancelDeploymentRoute.Send(ctx, c.rest, deploymentInput{app, id})
}

func (c *Client) PromoteDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error {
	return promoteDeploymentRoute.Send(ctx, c.rest, deploymentInput{app, id})
}
