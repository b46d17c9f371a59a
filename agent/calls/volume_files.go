package calls

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"paas/agent/snapshot"
	"paas/api/mesh"
	"paas/cluster"
)

// volumeFiles carries out in.Files on the directory of a volume.
func (c *Handler) volumeFiles(ctx context.Context, dir string, in mesh.VolumeRequest, t mesh.Terminal) (err error) {
	out := bufio.NewWriterSize(&frameWriter{ctx, t, mesh.FrameStdout}, maxFrame)
	switch q := in.Files; q.Action {
	case mesh.FilesImport:
		err = c.importVolume(ctx, dir, in, mesh.Input(ctx, t), out)
	case mesh.FilesList:
		var list *mesh.VolumeDirectory
		if list, err = snapshot.List(dir, q.Path, q.After); err == nil {
			err = json.NewEncoder(out).Encode(list)
		}
		err = fileError("list", q.Path, err)
	case mesh.FilesRead:
		err = fileError("download", q.Path, snapshot.ReadFile(dir, q.Path, out))
	case mesh.FilesWrite:
		write := snapshot.CreateFile
		if q.Replace {
			write = snapshot.ReplaceFile
		}
		err = fileError("upload", q.Path, write(dir, q.Path, mesh.Input(ctx, t)))
	default:
		err = fmt.Errorf("unknown operation %.40q on a volume", q.Action)
	}
	if err != nil {
		return err
	}
	return out.Flush()
}

func (c *Handler) importVolume(ctx context.Context, dir string, in mesh.VolumeRequest, from io.Reader, to io.Writer) error {
	var like fs.FileInfo
	if old := in.Files.Like; old != nil {
		if dir, err := c.config.Runtime.VolumeData.VolumeDir(ctx, in.App, *old); err == nil {
			like, _ = os.Stat(dir) // an import may replace data that is lost
		}
	}
	result, err := snapshot.Import(dir, from, like)
	if errors.Is(err, snapshot.ErrDiskFull) {
		return cluster.Conflict("volume_archive", "nothing was imported").Because("%s", oneLine(err.Error())).
			WithFix("it needs room for both the old and the new files; look for volumes to destroy", "paas volumes -a %s", in.App)
	}
	if err != nil {
		return cluster.Invalid("volume_archive", "nothing was imported").Because("%s", oneLine(err.Error())).
			WithHint("the volume is unchanged; an archive of a directory is made with: tar -C DIR -cf FILE.tar .")
	}
	return json.NewEncoder(to).Encode(result)
}

// fileError explains why an action on a file has failed. It returns nil for nil.
func fileError(action, name string, err error) error {
	kind, hint := cluster.KindInvalid, "choose a path inside the volume"
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.ErrUnexpectedEOF):
		return ErrCallerGone
	case errors.Is(err, fs.ErrNotExist):
		kind, hint = cluster.KindNotFound, "list the volume's files to check the path"
	case errors.Is(err, fs.ErrExist):
		kind, hint = cluster.KindConflict, "choose another name, or allow the upload to replace the file"
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		kind, hint = cluster.KindConflict, "free space on the node, and try again"
	}
	return cluster.Errorf(kind, "volume_file", "cannot %s %s", action, cluster.Quote(name)).Because("%s", oneLine(err.Error())).WithHint(hint)
}
