package offers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/internal/wait"
)

// File is the name of the list in a node's data directory.
const File = "offers.json"

// Offer is a directory for volumes.
type Offer struct {
	// Path has no symbolic links.
	Path string `json:"path"`
	// Mounts are the mount points that were above, at or below Path when it was offered, apart from the root.
	Mounts []string `json:"mounts,omitempty"`
}

// Read returns the offers of the node in dataDir, sorted by path.
func Read(dataDir string) (all []Offer, err error) {
	data, err := os.ReadFile(filepath.Join(dataDir, File))
	if dataDir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", File, err)
	}
	return all, nil
}

// Watch calls changed within a second of each change of the list, until ctx ends.
func Watch(ctx context.Context, dataDir string, changed func()) {
	for last := ""; wait.Sleep(ctx, time.Second) == nil; {
		if now, _ := os.ReadFile(filepath.Join(dataDir, File)); string(now) != last { // a missing list is empty
			last = string(now)
			changed()
		}
	}
}

func write(dataDir string, all []Offer) error {
	slices.SortFunc(all, func(a, b Offer) int { return strings.Compare(a.Path, b.Path) })
	data, _ := json.MarshalIndent(all, "", "  ") // strings always encode
	return atomicfile.Write(filepath.Join(dataDir, File), data, 0o600)
}

// Add offers the absolute path dir, which must overlap neither dataDir nor a reserved path. For a directory that is offered
// already, it only records further mounts, so that a script cannot offer the empty mount point of a missing disk.
func Add(dataDir, dir string, reserved ...string) (o Offer, err error) {
	refused := cluster.Invalid("volume_location", "%s was not offered", cluster.Quote(dir))
	o.Path, err = filepath.EvalSymlinks(dir)
	if info, missing := os.Stat(o.Path); err != nil || missing != nil || !info.IsDir() {
		return o, refused.Because("it is not a directory").WithDetails("mount the disk, and create the directory", "paas help volumes")
	}
	if err := cluster.ValidateHostDirectory(o.Path); err != nil {
		return o, err
	}
	if err := checkReserved(o.Path, append(slices.Clone(reserved), dataDir)); err != nil {
		return o, refused.Because("%v", err).WithFix("offer a directory next to that", "paas nodes offer DIR")
	}
	all, errList := Read(dataDir)
	mounts, err := mountPoints()
	if err := errors.Join(errList, err); err != nil {
		return o, err
	}
	o.Mounts = slices.DeleteFunc(mounts, func(m string) bool { return !cluster.WithinPath(o.Path, m) && !cluster.WithinPath(m, o.Path) })
	switch i := slices.IndexFunc(all, func(other Offer) bool { return cluster.PathsOverlap(other.Path, o.Path) }); {
	case i >= 0 && all[i].Path == o.Path:
		o.Mounts = append(o.Mounts, all[i].Mounts...)
		all = slices.Delete(all, i, i+1)
	case i >= 0:
		return o, refused.Because("it overlaps the offered directory %s", all[i].Path).
			WithFix("use that one, or withdraw it", "paas nodes withdraw DIR")
	case len(all) >= cluster.MaxOffers:
		return o, refused.Because("the limit is %d directories", cluster.MaxOffers).WithFix("withdraw one", "paas nodes withdraw DIR")
	}
	o.Mounts = slices.Compact(slices.Sorted(slices.Values(o.Mounts)))
	return o, write(dataDir, append(all, o))
}

// Withdraw removes the offer of the absolute path dir. It touches no file in it.
func Withdraw(dataDir, dir string) error {
	all, err := Read(dataDir)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(o Offer) bool { return o.Path == dir })
	if i < 0 { // only now, because the disk may hang
		resolved, _ := filepath.EvalSymlinks(dir) // "" matches nothing
		i = slices.IndexFunc(all, func(o Offer) bool { return o.Path == resolved })
	}
	if i < 0 {
		return cluster.NotFound("volume_location", "%s is not offered", cluster.Quote(dir)).WithFix("list the offers", "paas nodes offer")
	}
	return write(dataDir, slices.Delete(all, i, i+1))
}

func checkReserved(dir string, reserved []string) error {
	for _, path := range reserved {
		resolved, err := filepath.EvalSymlinks(path)
		if err == nil && filepath.IsAbs(path) && (cluster.PathsOverlap(dir, resolved) || cluster.PathsOverlap(dir, path)) {
			return fmt.Errorf("%s overlaps %s, which belongs to paas or Docker", dir, resolved)
		}
	}
	return nil
}

// mountPoints omits the placeholders of an automounter.
func mountPoints() (all []string, err error) {
	text, err := os.ReadFile("/proc/thread-self/mounts")
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 2 && f[2] != "autofs" {
			all = append(all, strings.ReplaceAll(f[1], `\040`, " "))
		}
	}
	return all, err
}
