package api

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/cluster"
)

// ImageArchiveService deploys images without a registry.
type ImageArchiveService interface {
	// DeployArchive is like DeployService.DeployImage for an uploaded image, which is stored only for this app. An
	// archive is KindInvalid if it is truncated or damaged, leaves the image open, or has none that a node can run.
	DeployArchive(ctx context.Context, app cluster.AppName, in DeployArchive, report func(Progress)) (*DeployResult, error)
}

// DeployArchive is a deploy of the output of docker save.
type DeployArchive struct {
	Archive io.Reader `json:"-"` // a tar, which may be gzipped
	// Image is a tag or an ID in the archive. It is needed if there are several images.
	Image       string `json:"image,omitempty"`
	Description string `json:"description,omitempty"`
	// The other fields are those of DeploySource.
	Canary   string         `json:"canary,omitempty"`
	DryRun   bool           `json:"dry_run,omitempty"`
	Rehearse RehearsalMode  `json:"rehearse,omitempty" enum:"isolated,outbound"`
	Settings DeploySettings `json:"settings,omitzero" required:"false"`
}

const archiveOptionsHeader = "Paas-Options"

var deployArchiveRoute = rest.Spec{
	Method: http.MethodPost, Path: "/v1/apps/{app}/deploys/archive", Name: "deploy-archive",
	Summary: "Deploy an image from the output of docker save, which may be gzipped",
	Accepts: []string{binaryType, "application/x-tar", gzipType}, Unlimited: true,
	Rule: rest.AgentsWrite(rest.OnApp(cluster.RoleDeveloper)),
	Describe: func(op *huma.Operation, r huma.Registry) {
		op.Parameters = append(op.Parameters, &huma.Param{Name: archiveOptionsHeader, In: "header",
			Description: "DeployArchive as URL-encoded JSON", Schema: &huma.Schema{Type: huma.TypeString},
			Extensions: embeddedJSON[DeployArchive](r)})
	},
}

// embeddedJSON returns an extension that refers to the schema of JSON in a header or a part. Without a reference, huma
// would omit the schema.
func embeddedJSON[T any](r huma.Registry) map[string]any {
	t := reflect.TypeFor[T]()
	return map[string]any{"x-embedded-json": r.Schema(t, true, t.Name())}
}

func addImageArchiveRoutes(t *rest.Table, s ImageArchiveService) {
	rest.Raw(t, deployArchiveRoute, progressResponses(), func(c echo.Context) error {
		in, err := archiveOptionsOf(c.Request().Header)
		if err != nil {
			return err
		}
		return serveUpload(c, func(ctx context.Context, body io.Reader, report func(Progress)) (*DeployResult, error) {
			in.Archive = body
			return s.DeployArchive(ctx, rest.AppOf(c), in, report)
		})
	})
}

func archiveOptionsOf(h http.Header) (in DeployArchive, err error) {
	if h.Get(archiveOptionsHeader) == "" {
		return in, nil
	}
	text, err := url.PathUnescape(h.Get(archiveOptionsHeader))
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err != nil || d.Decode(&in) != nil || d.More() {
		return in, cluster.Invalid("image_archive", "invalid %s header", archiveOptionsHeader).Because("it must be DeployArchive as URL-encoded JSON")
	}
	return in, nil
}

func (c *Client) DeployArchive(ctx context.Context, app cluster.AppName, in DeployArchive, report func(Progress)) (*DeployResult, error) {
	options, _ := json.Marshal(in) // it has only strings, numbers and booleans
	h := http.Header{archiveOptionsHeader: {url.PathEscape(string(options))}}
	send := func(ctx context.Context, q rest.Request, report func(Progress)) (*DeployResult, error) {
		return c.upload(ctx, q, in.Archive, report)
	}
	q := deployArchiveRoute.At(string(app)).WithHeader(h)
	if in.DryRun && in.Rehearse == "" {
		return send(ctx, q, report)
	}
	return c.followTask(ctx, send, q, report)
}
