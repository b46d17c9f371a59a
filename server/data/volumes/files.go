package volumes

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// maxFilePath is Linux's limit for a path, in bytes.
const maxFilePath = 4096

// volumeFiles implements api.VolumeFileService.
type volumeFiles struct{ *Manager }

// volumeFor returns a complete volume whose files the caller may access. Its app may be gone.
func (s volumeFiles) volumeFor(
	ctx context.Context, st *cluster.State, app cluster.AppName, name cluster.VolumeName, refusal string,
) (*cluster.Volume, error) {
	if a := st.LookupApp(app); a != nil && a.Service != nil {
		return nil, cluster.Conflict("service", "%s", refusal).Because("%s is a database, whose files only its server may use", app).
			WithFixes(cluster.NewFix("load a dump", "paas databases import %s FILE", app),
				cluster.NewFix("or create one", "paas databases export %s FILE", app))
	}
	v, err := st.Volume(app, name)
	if err != nil {
		return nil, noVolume(st, app, err)
	}
	if err := s.Authorize(command.BeginCopy{By: s.By(ctx), App: app, Copy: cluster.VolumeCopy{From: name}}); err != nil {
		return nil, err
	}
	if v.Incomplete {
		return nil, cluster.Conflict("volume_used", "%s", refusal).Because("a copy into volume %s is in progress", name).
			WithDetails("wait for it", "paas volumes -a %s", app)
	}
	return v, nil
}

// notBeingReplaced refuses a write that a move, a restore or an import would leave behind in the old volume.
func notBeingReplaced(st *cluster.State, v *cluster.Volume, refusal string) error {
	for other := range st.VolumesOf(v.App) {
		if other.Copy.Replaces() == v.ID {
			return cluster.Conflict("volume_used", "%s", refusal).Because("%s is in progress", other.Operation()).
				WithDetails("wait for it", "paas volumes -a %s", v.App)
		}
	}
	return nil
}

// nodeHasFiles returns an error unless a node can carry out a mesh.FilesRequest.
func (s volumeFiles) nodeHasFiles(st *cluster.State, id cluster.NodeID, refusal string) error {
	if n, err := st.Node(id); err == nil && !n.Supports(mesh.LevelVolumeFiles) {
		return cluster.Conflict("volume_node", "%s", refusal).Because("node %s runs version %s, which is too old for this", n.Name, n.Version).
			WithHint("upgrade " + n.Name + ", then try again")
	}
	return s.CheckConnected(st, id, nil)
}

func (s volumeFiles) DownloadVolume(ctx context.Context, app cluster.AppName, name cluster.VolumeName, to io.Writer) error {
	const refusal = "nothing was exported"
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	v, err := s.volumeFor(ctx, st, app, name, refusal)
	if err == nil && v.Written {
		err = s.CheckConnected(st, v.Node, nil)
	} else if err == nil {
		err = notMountedYet(v, refusal)
	}
	if err == nil {
		err = s.nodes.RecordAccess(ctx, "volume.exported", app, name, "files exported from volume "+string(name))
	}
	if err != nil {
		return err
	}
	if !v.Written {
		return tar.NewWriter(to).Close()
	}
	return control.Explain(s.nodes.ReadVolume(ctx, v, to), refusal, app)
}

// cleanFilePath returns a path relative to a volume. A leading slash means the volume's directory.
func cleanFilePath(p string) (string, error) {
	if len(p) > maxFilePath || strings.ContainsRune(p, 0) || slices.Contains(strings.Split(p, "/"), "..") {
		return "", cluster.Invalid("volume_file", "path %s is not valid", cluster.Quote(p)).
			Because("it contains .. or a null byte, or is longer than %d bytes", maxFilePath).
			WithHint("use a path inside the volume, such as uploads/logo.png")
	}
	return path.Clean(strings.TrimLeft(p, "/")), nil
}

// fileAccess is an operation on one path of a volume.
type fileAccess struct {
	app    cluster.AppName
	volume cluster.VolumeName
	mesh.FilesRequest
	in  io.Reader // may be nil
	out io.Writer
}

// wording returns the action and the text of the event, and the message of a refusal. A list has no event, because the
// dashboard repeats it after each change.
func (f *fileAccess) wording() (action, text, refusal string) {
	name := cluster.Quote(f.Path)
	switch f.Action {
	case mesh.FilesList:
		return "", "", "the files were not listed"
	case mesh.FilesRead:
		return "files.read", fmt.Sprintf("download of %s from volume %s", name, f.volume), "nothing was downloaded"
	}
	return "files.written", fmt.Sprintf("upload of %s into volume %s", name, f.volume), "nothing was uploaded"
}

// access checks, records and carries out f. A volume without data has no output for a list.
func (s volumeFiles) access(ctx context.Context, f fileAccess) (err error) {
	if f.Path, err = cleanFilePath(f.Path); err != nil {
		return err
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	action, text, refusal := f.wording()
	v, err := s.volumeFor(ctx, st, f.app, f.volume, refusal)
	if err == nil {
		err = notMountedYet(v, refusal)
	}
	switch {
	case err != nil, !v.Written && f.Action == mesh.FilesList && f.Path == ".":
		return err
	case !v.Written:
		return cluster.Conflict("volume_file", "%s", refusal).Because("no replica has used volume %s yet", v.Name).
			WithFix("start a replica with it, or import an archive", "paas volumes import %s FILE -a %s", v.Name, v.App)
	case f.Action == mesh.FilesWrite:
		err = notBeingReplaced(st, v, refusal)
	}
	if err == nil {
		err = s.nodeHasFiles(st, v.Node, refusal)
	}
	if err == nil && action != "" {
		err = s.nodes.RecordAccess(ctx, action, f.app, f.volume, text)
	}
	if err != nil {
		return err
	}
	request := mesh.VolumeRequest{App: v.App, Volume: st.RefOf(v).Mount, Files: &f.FilesRequest}
	err = s.nodes.Sessions.Volume(ctx, v.Node, request, &mesh.Bytes{In: cmp.Or[io.Reader](f.in, strings.NewReader("")), Out: f.out})
	if err == nil && f.Action == mesh.FilesWrite {
		err = notReplacedSince(s.Store.State(), v)
	}
	return control.Explain(err, refusal, f.app)
}

// notReplacedSince fails an upload into v during which a move, a restore or an import has begun.
func notReplacedSince(st *cluster.State, v *cluster.Volume) error {
	const refusal = "the file may have to be uploaded again"
	now := st.VolumeByID(st.CurrentName(v.App), v.ID)
	if now == nil || now.Name != v.Name {
		return cluster.Conflict("volume_used", refusal).Because("volume %s was moved or replaced during the upload", v.Name)
	}
	return notBeingReplaced(st, now, refusal)
}

func (s volumeFiles) VolumeFiles(
	ctx context.Context, app cluster.AppName, volume cluster.VolumeName, path, after string,
) (*mesh.VolumeDirectory, error) {
	var out bytes.Buffer
	list := &mesh.VolumeDirectory{Files: []mesh.VolumeFile{}}
	err := s.access(ctx, fileAccess{app, volume, mesh.FilesRequest{Action: mesh.FilesList, Path: path, After: after}, nil, &out})
	if err == nil && out.Len() > 0 {
		err = json.Unmarshal(out.Bytes(), list)
	}
	return list, err
}

func (s volumeFiles) DownloadVolumeFile(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, path string, to io.Writer) error {
	return s.access(ctx, fileAccess{app, volume, mesh.FilesRequest{Action: mesh.FilesRead, Path: path}, nil, to})
}

func (s volumeFiles) UploadVolumeFile(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in api.UploadVolumeFile) error {
	return s.access(ctx, fileAccess{app, volume, mesh.FilesRequest{Action: mesh.FilesWrite, Path: in.Path, Replace: in.Replace}, in.Content, io.Discard})
}

func (s volumeFiles) DownloadBackup(
	ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in api.DownloadBackup, to io.Writer,
) error {
	return s.backups.DownloadBackup(ctx, app, volume, in, to)
}
