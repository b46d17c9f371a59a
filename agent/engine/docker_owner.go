package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"paas/cluster"
)

type fileOwner struct{ uid, gid int }

// ownNewVolumes gives the root directories of new and empty volumes to the image's user. Docker creates them for root,
// so the app could not write to them. The container must not have started.
func (d *Docker) ownNewVolumes(ctx context.Context, id string, s Spec, user string) error {
	if len(s.Assignment.Mounts) == 0 {
		return nil
	}
	owner, err := d.ownerOf(ctx, id, user)
	if err != nil || owner.uid == 0 {
		return err
	}
	for _, m := range s.Assignment.Mounts {
		if s.Assignment.Process.Container.MountsReadOnly(m.Path) || m.Location.Directory != "" {
			continue
		}
		dir, empty, err := d.statDir(ctx, id, m.Path)
		if err == nil && dir.Uid == 0 && (empty || m.Fresh) {
			err = d.chownVolume(ctx, id, s, m, *dir, owner)
		}
		if err != nil {
			return fmt.Errorf("give volume %s to user %s: %w", m.Name, user, err)
		}
	}
	return nil
}

// statDir returns the header of a container's directory, with its full path as the name, and whether it is empty.
func (d *Docker) statDir(ctx context.Context, id, at string) (dir *tar.Header, empty bool, err error) {
	resolved, err := d.statPath(ctx, id, at)
	if err != nil {
		return nil, false, err
	}
	body, _, err := d.client().CopyFromContainer(ctx, id, resolved.Name)
	if err != nil {
		return nil, false, d.engineError(err)
	}
	defer func() { _ = body.Close() }() // the rest is not needed
	archive := tar.NewReader(body)
	if dir, err = archive.Next(); err != nil {
		return nil, false, err
	}
	_, err = archive.Next()
	dir.Name = resolved.Name
	return dir, errors.Is(err, io.EOF), nil
}

// chownVolume changes the owner of a volume's root. In a read-only container, Docker extracts only inside a volume, and
// since 29.7 it ignores an entry for that directory itself. So the volume is then mounted into another container.
func (d *Docker) chownVolume(ctx context.Context, id string, s Spec, m cluster.Mount, dir tar.Header, owner fileOwner) error {
	if o := s.Assignment.Process.Container; o == nil || !o.ReadOnly {
		return d.chownDir(ctx, id, dir, owner)
	}
	dir.Name = "/paas-volume"
	volume := s.dockerMount(m, dir.Name, &mount.VolumeOptions{NoCopy: true})
	config := dockercontainer.Config{Image: s.Image.String(), Cmd: []string{placeholderCommand}}
	return d.withScratch(ctx, config, []mount.Mount{volume}, func(id string) error { return d.chownDir(ctx, id, dir, owner) })
}

// chownDir changes the owner of a directory by extracting it over itself, which needs no access to Docker's files.
func (d *Docker) chownDir(ctx context.Context, id string, dir tar.Header, owner fileOwner) error {
	into, name := path.Dir(dir.Name), path.Base(dir.Name)+"/"
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: dir.Mode, ModTime: dir.ModTime,
		Uid: owner.uid, Gid: owner.gid})
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	return d.sendArchive(ctx, id, into, &archive)
}

// ownerOf resolves a USER with the container's /etc/passwd and /etc/group. An unknown name resolves to root; Docker
// reports it when the container starts.
func (d *Docker) ownerOf(ctx context.Context, id, user string) (fileOwner, error) {
	var failed error
	owner := resolveUser(user, func(file string) string {
		text, err := d.readFile(ctx, id, file)
		if !errors.Is(err, ErrNoPath) {
			failed = errors.Join(failed, err)
		}
		return text
	})
	return owner, failed
}

// resolveUser resolves "USER[:GROUP]", each a name or a number, as Docker does.
func resolveUser(spec string, read func(file string) string) (owner fileOwner) {
	user, group, hasGroup := strings.Cut(spec, ":")
	if user == "" {
		return owner
	}
	var err error
	if owner.uid, err = strconv.Atoi(user); err != nil || !hasGroup {
		if f := findAccount(read("/etc/passwd"), user); f != nil {
			owner.uid, _ = strconv.Atoi(f[2]) // root if the line is malformed
			owner.gid, _ = strconv.Atoi(f[3])
		}
	}
	if gid, err := strconv.Atoi(group); err == nil {
		owner.gid = gid
	} else if hasGroup {
		if f := findAccount(read("/etc/group"), group); f != nil {
			owner.gid, _ = strconv.Atoi(f[2])
		}
	}
	return owner
}

// findAccount returns the fields of the line of /etc/passwd or /etc/group that has a name or number, or nil.
func findAccount(file, name string) []string {
	for line := range strings.Lines(file) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) >= 4 && (f[0] == name || f[2] == name) {
			return f
		}
	}
	return nil
}

// maxReadBytes limits how much of a container's file is read. It exceeds the size of any file of a release.
const maxReadBytes = cluster.MaxFileBytes + 1<<10

func (d *Docker) readFile(ctx context.Context, id, file string) (string, error) {
	at, err := d.statPath(ctx, id, file)
	if err != nil {
		return "", err
	}
	body, _, err := d.client().CopyFromContainer(ctx, id, at.Name)
	if err != nil {
		return "", d.engineError(err)
	}
	defer func() { _ = body.Close() }() // nothing more is read
	archive := tar.NewReader(body)
	if _, err := archive.Next(); err != nil {
		return "", err
	}
	data, err := io.ReadAll(io.LimitReader(archive, maxReadBytes))
	return string(data), err
}
