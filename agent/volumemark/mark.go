package volumemark

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"paas/cluster"
	"paas/internal/atomicfile"
)

const markFile = "paas-mark.json"

// mark is the last good state of a volume.
type mark struct {
	Directory directory             `json:"directory"`
	Content   cluster.VolumeContent `json:"content"`
}

// directory identifies a directory across reboots, which a device number would not.
type directory struct {
	Inode uint64 `json:"inode"`
	Born  int64  `json:"born"` // Unix nanoseconds; 0 if the file system does not record it
}

// dirState is the current state of a volume's directory.
type dirState struct {
	directory
	changed time.Time
	empty   bool
}

// Begin marks the directory of a volume that was just created. It does nothing without access to it.
func Begin(dir string) error { return BeginElsewhere(dir, dir) }

// BeginElsewhere is Begin for a volume whose data is in dir instead of Docker's directory home.
func BeginElsewhere(home, dir string) error {
	now, err := statDir(dir)
	if err != nil {
		return nil
	}
	return write(home, mark{now.directory, cluster.ContentUnused})
}

// Inspect returns the content of the volume in dir, and updates its mark. usedUntil returns the last moment at which a
// container is known to have run with the volume; if the directory was emptied before that, the app did it. The content
// is valid even if the mark could not be written. Look is safe for concurrent use.
func Inspect(dir string, usedUntil func() time.Time) (cluster.VolumeContent, error) {
	return InspectElsewhere(dir, dir, usedUntil)
}

// InspectElsewhere is Inspect for a volume whose data is in dir instead of Docker's directory home.
func InspectElsewhere(home, dir string, usedUntil func() time.Time) (cluster.VolumeContent, error) {
	if _, err := os.Stat(filepath.Dir(home)); err != nil || !filepath.IsAbs(home) {
		return cluster.ContentUnknown, nil // paas is not root, or the engine runs in a virtual machine
	}
	now, err := statDir(dir)
	if errors.Is(err, fs.ErrPermission) {
		return cluster.ContentUnknown, nil
	}
	if err != nil {
		return cluster.ContentLost, nil
	}
	last := read(home)
	next := mark{now.directory, classify(last, now, usedUntil)}
	beginning := last == mark{} && now.empty && time.Since(now.changed) < time.Minute // Begin may be running
	if next == last || next.Content == cluster.ContentLost || beginning {
		return next.Content, nil
	}
	return next.Content, write(home, next)
}

// Peek returns the content of the volume in dir without changing its mark. It is for volumes of other clusters.
func Peek(dir string) cluster.VolumeContent {
	now, err := statDir(dir)
	if err != nil {
		return cluster.ContentUnknown
	}
	return classify(read(dir), now, func() time.Time { return time.Time{} })
}

// classify compares a directory with its mark, which is zero for a volume of an older version.
func classify(last mark, now dirState, usedUntil func() time.Time) cluster.VolumeContent {
	switch {
	case !now.empty:
		return cluster.ContentData // also in another directory: an operator may have copied it to a new disk
	case last == mark{}:
		return cluster.ContentEmptied
	case last.Directory != now.directory:
		return cluster.ContentLost
	case last.Content != cluster.ContentData:
		return last.Content
	case now.changed.After(usedUntil()):
		return cluster.ContentLost
	}
	return cluster.ContentEmptied
}

func statDir(dir string) (dirState, error) {
	f, err := os.Open(dir)
	if err != nil {
		return dirState{}, err
	}
	defer f.Close()
	names, err := f.Readdirnames(maxIgnored + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return dirState{}, err
	}
	var stat unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &stat); err != nil {
		return dirState{}, err
	}
	s := dirState{directory: directory{Inode: stat.Ino}, changed: time.Unix(stat.Ctim.Unix())}
	s.empty = !slices.ContainsFunc(names, isData)
	var more unix.Statx_t
	if unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &more) == nil && more.Mask&unix.STATX_BTIME != 0 {
		s.Born = time.Unix(more.Btime.Sec, int64(more.Btime.Nsec)).UnixNano()
	}
	return s, nil
}

// maxIgnored bounds the entries of a directory that are not data.
const maxIgnored = 64

// isData excludes the directory of a new file system, and the files that paas keeps next to a database. Those
// survive "rm -r *".
func isData(name string) bool { return name != "lost+found" && !strings.HasPrefix(name, ".paas-") }

// read returns the mark; zero if there is none. A damaged one matches no directory.
func read(dir string) (m mark) {
	data, err := os.ReadFile(filepath.Join(filepath.Dir(dir), markFile))
	if errors.Is(err, fs.ErrNotExist) {
		return mark{}
	}
	if err != nil || json.Unmarshal(data, &m) != nil {
		return mark{Content: cluster.ContentData}
	}
	return m
}

func write(dir string, m mark) error {
	data, err := json.Marshal(m)
	if err == nil {
		err = atomicfile.Write(filepath.Join(filepath.Dir(dir), markFile), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("mark volume: %w", err)
	}
	return nil
}
