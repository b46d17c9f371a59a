package engine

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	cerrdefs "github.com/containerd/errdefs"

	"paas/api/mesh"
	"paas/cluster"
)

// seedRecord is the file that lists what releases have written into a seeded volume. It is in the volume, so that it
// follows the data through backups and moves. It maps the digest of a path to that of its content, because a web server
// may publish it.
const seedRecord = ".paas-seed"

func digest[T ~string | ~[]byte](data T) string {
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(data)))
}

// isSeeded reports whether dir is a seeded volume. The record counts too, because a rollback to a release from before
// the volume must not overwrite its data.
func (d *Docker) isSeeded(ctx context.Context, id string, s Spec, dir string) (bool, error) {
	if !slices.ContainsFunc(s.Assignment.Mounts, func(m cluster.Mount) bool { return m.Path == dir }) {
		return false, nil
	}
	if s.Assignment.Process.Container.Seeds(dir) {
		return true, nil
	}
	_, exists, err := d.fileMode(ctx, id, path.Join(dir, seedRecord))
	return exists, err
}

// fileMode returns the mode of a container's file. It does not follow a link.
func (d *Docker) fileMode(ctx context.Context, id, file string) (mode fs.FileMode, exists bool, err error) {
	stat, err := d.client().ContainerStatPath(ctx, id, file)
	if cerrdefs.IsNotFound(err) {
		return 0, false, nil
	}
	return stat.Mode, err == nil, d.engineError(err)
}

// seeder is one call of seed.
type seeder struct {
	*Docker
	id    string
	owner fileOwner
	// usable tells for each known directory whether files can be written into it, and empty whether it has none.
	usable, empty map[string]bool
	// due are the directories and files to write.
	due []mesh.File
}

// seed writes new files into the volume at dir, and updates those that still are as an earlier release wrote them. A
// file that a replica has changed or deleted stays so. The record is written last, so an interrupted call can be repeated.
func (d *Docker) seed(ctx context.Context, id, dir string, files []mesh.File, user string) error {
	text, err := d.readFile(ctx, id, path.Join(dir, seedRecord))
	if err != nil && !errors.Is(err, ErrNoPath) {
		return err
	}
	var record map[string]string
	if json.Unmarshal([]byte(text), &record) != nil || record == nil { // then no existing file is replaced
		record = map[string]string{}
	}
	s := &seeder{Docker: d, id: id, usable: map[string]bool{dir: true}, empty: map[string]bool{}}
	if s.owner, err = d.ownerOf(ctx, id, user); err != nil {
		return err
	}
	if _, s.empty[dir], err = d.statDir(ctx, id, dir); err != nil {
		return err
	}
	for _, f := range files {
		key := digest(strings.TrimPrefix(f.Path, dir))
		if record[key] == digest(f.Content) || f.Path == dir {
			continue
		}
		if ok, err := s.mayWrite(ctx, f, record[key]); err != nil {
			return err
		} else if ok {
			f.UID, f.GID = cmp.Or(f.UID, s.owner.uid), cmp.Or(f.GID, s.owner.gid)
			s.due, record[key] = append(s.due, f), digest(f.Content)
		}
	}
	if len(s.due) == 0 {
		return nil
	}
	data, _ := json.Marshal(record) // strings always encode
	return d.extract(ctx, id, dir, append(s.due,
		mesh.File{Path: path.Join(dir, seedRecord), Mode: 0o644, UID: s.owner.uid, GID: s.owner.gid, Content: data}))
}

// mayWrite reports whether writing f loses nothing. written is the digest of its last version, or "".
func (s *seeder) mayWrite(ctx context.Context, f mesh.File, written string) (bool, error) {
	if ok, err := s.prepareDir(ctx, path.Dir(f.Path)); !ok {
		return false, err
	}
	mode, exists, err := s.stat(ctx, f.Path)
	if err != nil || !exists || !mode.IsRegular() {
		return !exists && written == "", err
	}
	text, err := s.readFile(ctx, s.id, f.Path)
	return digest(text) == written || text == string(f.Content), err
}

// prepareDir adds a missing directory, which Docker would create for root. It returns false if a file or a link is in
// its place.
func (s *seeder) prepareDir(ctx context.Context, dir string) (bool, error) {
	if ok, known := s.usable[dir]; known {
		return ok, nil
	}
	if ok, err := s.prepareDir(ctx, path.Dir(dir)); !ok {
		return false, err
	}
	mode, exists, err := s.stat(ctx, dir)
	if err != nil {
		return false, err
	}
	if !exists {
		s.due = append(s.due, mesh.File{Path: dir + "/", Mode: 0o755, UID: s.owner.uid, GID: s.owner.gid})
	}
	s.usable[dir], s.empty[dir] = !exists || mode.IsDir(), !exists
	return s.usable[dir], nil
}

// stat avoids a request per file of a new volume, for each of which Docker would mount the container.
func (s *seeder) stat(ctx context.Context, file string) (mode fs.FileMode, exists bool, err error) {
	if s.empty[path.Dir(file)] {
		return 0, false, nil
	}
	return s.fileMode(ctx, s.id, file)
}
