package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"paas/api/mesh"
	"paas/cluster"
)

// The files of a release are copied into a container after it is created and before it starts. A file below a volume is
// written into that volume. Docker cannot copy into a tmpfs or a read-only root file system, so there the file's
// directory becomes an anonymous volume, which starts with the image's content and is removed with the container.
// A directory that was mounted as a whole gets an empty one, which hides the image's files as a bind mount does.

// fileTarget returns the mount that receives a file, or "/". anonymous is set if it has to be added for the file.
func (s Spec) fileTarget(file string) (dir string, anonymous bool) {
	dir = "/"
	for _, m := range s.Assignment.Mounts {
		if cluster.WithinPath(file, m.Path) && len(m.Path) > len(dir) {
			dir = m.Path
		}
	}
	for _, copied := range s.Assignment.CopiedDirs {
		if cluster.WithinPath(file, copied) && len(copied) > len(dir) {
			dir, anonymous = copied, true
		}
	}
	o := s.Assignment.Process.Container
	if o == nil {
		return dir, anonymous
	}
	inTmpfs := slices.ContainsFunc(o.Tmpfs, func(t cluster.Tmpfs) bool {
		return cluster.WithinPath(viaRun(file), viaRun(t.Path)) && len(t.Path) > len(dir)
	})
	if inTmpfs || o.ReadOnly && dir == "/" {
		return path.Dir(file), true
	}
	return dir, anonymous
}

// viaRun resolves /var/run, which is a link to /run in nearly all images.
func viaRun(p string) string {
	if cluster.WithinPath(p, "/var/run") {
		return strings.TrimPrefix(p, "/var")
	}
	return p
}

// mountFileDirs adds the anonymous volumes that the files of s need. One replaces a tmpfs at the same path.
func mountFileDirs(h *dockercontainer.HostConfig, s Spec) {
	for _, f := range s.Assignment.Files {
		dir, anonymous := s.fileTarget(f.Path)
		if anonymous && !slices.ContainsFunc(h.Mounts, func(m mount.Mount) bool { return m.Target == dir }) {
			m := mount.Mount{Type: mount.TypeVolume, Target: dir}
			if slices.Contains(s.Assignment.CopiedDirs, dir) {
				m.VolumeOptions = &mount.VolumeOptions{NoCopy: true}
			}
			h.Mounts = append(h.Mounts, m)
			maps.DeleteFunc(h.Tmpfs, func(at, _ string) bool { return viaRun(at) == viaRun(dir) })
		}
	}
}

// copyReleaseFiles copies the files of s into its container. Docker creates missing parent directories.
func (d *Docker) copyReleaseFiles(ctx context.Context, id string, s Spec, user string) error {
	byDir := map[string][]mesh.File{}
	for _, f := range s.Assignment.Files {
		dir, _ := s.fileTarget(f.Path)
		byDir[dir] = append(byDir[dir], f)
	}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		if slices.ContainsFunc(s.Assignment.Mounts, func(m cluster.Mount) bool { return m.Path == dir && m.Location.Directory != "" }) {
			return fmt.Errorf("the release's file %s would overwrite one in an existing directory of the node", byDir[dir][0].Path)
		}
		seeded, err := d.isSeeded(ctx, id, s, dir)
		if seeded {
			err = d.seed(ctx, id, dir, byDir[dir], user)
		} else if err == nil {
			err = d.extract(ctx, id, dir, byDir[dir])
		}
		if err != nil {
			return fmt.Errorf("copy the release's files to %s: %w", dir, err)
		}
	}
	return nil
}

func (d *Docker) extract(ctx context.Context, id, dir string, files []mesh.File) error {
	archive, err := archiveFiles(dir, files)
	if err != nil {
		return err
	}
	return d.sendArchive(ctx, id, dir, archive)
}

// archiveFiles returns a tar of files with names relative to dir. A path that ends in a slash is a directory.
func archiveFiles(dir string, files []mesh.File) (*bytes.Buffer, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		if f.Path == dir {
			return nil, fmt.Errorf("%s is both a file and a volume", dir)
		}
		h := &tar.Header{Typeflag: tar.TypeReg, Name: strings.TrimPrefix(strings.TrimPrefix(f.Path, dir), "/"),
			Mode: int64(f.Mode), Uid: f.UID, Gid: f.GID, Size: int64(len(f.Content)), ModTime: time.Now()}
		if strings.HasSuffix(f.Path, "/") {
			h.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.Content); err != nil {
			return nil, err
		}
	}
	return &archive, w.Close()
}
