package pipeline

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"paas/api"
	"paas/builder"
	"paas/builder/imagearchive"
	"paas/builder/source"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
)

// An Upload is the output of docker save, which may be gzipped.
type Upload struct {
	Content io.Reader
	// Image is that of builder.Archive.
	Image string
	// received is set if the upload was already reported when it was stored for a task.
	received bool
}

const uploadingImage = "Uploading the image"

// uploadFile is the name of an Upload in the directory of a build.
const uploadFile = "image.tar"

// tree returns the function that saves u. The manifest may be its last entry, so it cannot be read as it arrives.
func (u *Upload) tree(r *control.Report) deploy.Tree {
	return func(_ context.Context, dir string) error {
		file, err := os.OpenFile(filepath.Join(dir, uploadFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			err = u.copyTo(file, r)
			closeErr := file.Close()
			err = cmp.Or(err, closeErr)
		}
		if _, known := errors.AsType[*cluster.Error](err); known || err == nil {
			return err
		}
		if source.OutOfSpace(err) {
			return source.DiskFull("cannot receive the image", err)
		}
		return imagearchive.Refused("it cannot be read: %s", control.FailureText(err)).Wrap(err)
	}
}

func (u *Upload) copyTo(file io.Writer, r *control.Report) error {
	if u.received {
		return imagearchive.Decompress(file, u.Content)
	}
	r.Step(uploadingImage)
	return r.Receive(u.Content, func(in io.Reader) error { return imagearchive.Decompress(file, in) })
}

// archive returns the builder's view of u after tree has filled dir.
func (u *Upload) archive(dir string) *builder.Archive {
	return &builder.Archive{File: filepath.Join(dir, uploadFile), Image: u.Image}
}

func (s *service) DeployArchive(
	ctx context.Context, app cluster.AppName, in api.DeployArchive, send func(api.Progress),
) (*api.DeployResult, error) {
	if err := checkArchive(in); err != nil {
		return nil, err
	}
	return s.deployImageUpload(ctx, app, in, &Upload{Content: in.Archive, Image: in.Image}, send)
}

func checkArchive(in api.DeployArchive) error {
	if in.Archive == nil {
		return imagearchive.Refused("the request has none")
	}
	if err := releaseplan.CheckDescription(in.Description); err != nil {
		return err
	}
	if _, err := releaseplan.CanaryRequest(in.Canary, nil); err != nil {
		return err
	}
	return in.Settings.Validate()
}

// deployImageUpload deploys upload with the options of in, which checkArchive has accepted.
func (s *service) deployImageUpload(
	ctx context.Context, app cluster.AppName, in api.DeployArchive, upload *Upload, send func(api.Progress),
) (*api.DeployResult, error) {
	description := cmp.Or(control.PlainLine(in.Description), "Deploy an uploaded image")
	return s.Deploy(ctx, control.NewReport(send), Request{App: app, DryRun: in.DryRun, Rehearse: in.Rehearse,
		Source:    Source{Upload: upload},
		Overrides: releaseplan.Overrides{Description: description, Canary: in.Canary, Settings: in.Settings}})
}
