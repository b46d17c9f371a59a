package volumes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/url"
	"path"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/humanize"
	"paas/ui/web"
)

type filesPage struct {
	Volume cluster.VolumeName
	// At is the URL of the volume's pages. Path is the directory, without a slash at either end.
	At, Path string
	// Above links to the directories that contain it, the volume first.
	Above []web.Link
	Files []fileRow
	// Continued is set if the list begins after its first name. Next is the value of "after" for the rest.
	Continued bool
	Next      string
}

type fileRow struct {
	mesh.VolumeFile
	Path string
}

func volumeInPath(v *web.Visit) cluster.VolumeName {
	return cluster.VolumeName(v.Request.PathValue("volume"))
}

func volumeAddress(v *web.Visit) string {
	return v.AppPath("/volumes/" + url.PathEscape(string(volumeInPath(v))))
}

// pathInQuery returns the file or directory that the URL names. The API checks it.
func pathInQuery(v *web.Visit) string { return strings.Trim(v.Request.URL.Query().Get("path"), "/") }

func directoryAddress(v *web.Visit, dir string) string {
	return strings.TrimSuffix(volumeAddress(v)+"/files?path="+url.QueryEscape(dir), "?path=")
}

func filesView(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	return v.AppView(a, "volume-files", "Files of "+string(volumeInPath(v)), "/volumes"), nil
}

func showFiles(ctx context.Context, v *web.Visit) (*web.View, error) {
	page, err := filesView(ctx, v)
	if err != nil {
		return nil, err
	}
	after := v.Request.URL.Query().Get("after")
	p := &filesPage{Volume: volumeInPath(v), At: volumeAddress(v), Path: pathInQuery(v), Continued: after != ""}
	list, err := v.API.VolumeFiles(ctx, v.AppName(), p.Volume, p.Path, after)
	if err != nil {
		return nil, err
	}
	for _, f := range list.Files {
		p.Files = append(p.Files, fileRow{f, path.Join(p.Path, f.Name)})
	}
	p.Next, p.Above = list.Next, []web.Link{{Address: directoryAddress(v, ""), Name: string(p.Volume)}}
	var dir string
	for name := range strings.FieldsFuncSeq(p.Path, func(r rune) bool { return r == '/' }) {
		dir = path.Join(dir, name)
		p.Above = append(p.Above, web.Link{Address: directoryAddress(v, dir), Name: name})
	}
	return page.With(fmt.Sprintf("paas volumes export %s -a %s", p.Volume, v.AppName()), p), nil
}

func downloadFile(ctx context.Context, v *web.Visit, file *web.Attachment) error {
	file.Name = path.Base(pathInQuery(v))
	return v.API.DownloadVolumeFile(ctx, v.AppName(), volumeInPath(v), pathInQuery(v), file)
}

func downloadVolume(ctx context.Context, v *web.Visit, file *web.Attachment) error {
	file.Name = fmt.Sprintf("%s-%s-%s.tar", v.AppName(), volumeInPath(v), v.Now.UTC().Format("20060102T150405Z"))
	return v.API.DownloadVolume(ctx, v.AppName(), volumeInPath(v), file)
}

// uploadFiles passes each file on as it arrives. The field "replace" has to precede them.
func uploadFiles(ctx context.Context, v *web.Visit, parts *multipart.Reader) (*web.View, error) {
	page, err := filesView(ctx, v)
	if err != nil {
		return nil, err
	}
	replace, count := false, 0
	for {
		part, err := parts.NextPart()
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, web.InvalidForm(err)
		}
		if part.FileName() == "" {
			replace = replace || part.FormName() == "replace"
			continue
		}
		in := api.UploadVolumeFile{Path: pathInQuery(v) + "/" + part.FileName(), Replace: replace, Content: part}
		if err := v.API.UploadVolumeFile(ctx, v.AppName(), volumeInPath(v), in); err != nil {
			return nil, afterUploads(err, count)
		}
		count++
	}
	if count == 0 {
		return nil, cluster.Invalid("volume_file", "nothing was uploaded").WithHint("choose at least one file")
	}
	return web.OutcomeView(page, &web.Outcome{Heading: format.Count(count, "file") + " uploaded", Line: "The app was not restarted.",
		Links: []web.Link{{Address: directoryAddress(v, pathInQuery(v)), Name: "Show the files"}}},
		fmt.Sprintf("paas cp FILE REPLICA:PATH -a %s", v.AppName())), nil
}

// afterUploads adds to the error of a file that count files before it were stored.
func afterUploads(err error, count int) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok && count > 0 {
		return e.Because("%s; the upload has stopped after %s", e.Reason, format.Count(count, "other file"))
	}
	return err
}

// importArchive replaces the files of a volume. The field "confirm" has to precede the archive.
func importArchive(ctx context.Context, v *web.Visit, parts *multipart.Reader) (*web.View, error) {
	page, err := filesView(ctx, v)
	if err != nil {
		return nil, err
	}
	part, err := parts.NextPart()
	if err == nil && part.FormName() != "confirm" {
		return nil, cluster.Invalid("confirm", "nothing was imported").WithHint("confirm that the archive replaces all files")
	}
	if err == nil {
		part, err = parts.NextPart()
	}
	if err != nil {
		return nil, web.InvalidForm(err)
	}
	var said []string
	err = v.API.ImportVolume(ctx, v.AppName(), volumeInPath(v), part, func(p api.Progress) {
		if p.Kind == api.ProgressWarning || p.Kind == api.ProgressDone {
			said = append(said, humanize.Capital(p.Text)+".")
		}
	})
	return web.OutcomeView(page, &web.Outcome{Heading: "The archive is imported", Line: strings.Join(said, " "),
		Links: []web.Link{{Address: directoryAddress(v, ""), Name: "Show the files"}}},
		fmt.Sprintf("paas volumes import %s FILE -a %s", volumeInPath(v), v.AppName())), err
}
