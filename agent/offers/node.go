package offers

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"paas/cluster"
)

// ProbeTime is how long a regular check may wait for a disk, so that a hung share does not stop the node's reports.
const ProbeTime = time.Second

// SpinUpTime is how long a disk may take to respond. After that, further calls fail at once until it does.
const SpinUpTime = 30 * time.Second

var (
	// ErrHung means that a disk has not responded before the context ended. The work may still finish.
	ErrHung = errors.New("does not respond")
	// ErrNotOffered means that root has withdrawn the offer, or has never made it.
	ErrNotOffered = errors.New("is not offered on this node")
)

// Node reaches the offers of one node. It is safe for concurrent use.
type Node struct {
	// DataDir has the list; "" means that nothing is offered. PinDir gets the pins.
	DataDir, PinDir string

	turns   sync.Map // by path; a *turn
	pinning sync.Mutex
	spaces  atomic.Pointer[[]cluster.Space]
}

// turn serializes the calls for a path.
type turn struct {
	taken chan struct{}             // capacity 1
	since atomic.Pointer[time.Time] // nil while no call runs
}

// Volume is a volume in an offer.
type Volume struct {
	cluster.VolumeLocation
	// Name is that of its pin and, on a disk, of its directory.
	Name string
	// Reserved are Docker's paths, which may have moved into the offer since it was made.
	Reserved []string
}

func (v Volume) dir() string {
	if v.Directory != "" {
		return v.Directory
	}
	return filepath.Join(v.Disk, cluster.VolumesDirectory, v.Name)
}

// inTurn runs work, but waits only until ctx ends. At most one call for a path is blocked in the kernel.
func inTurn[T any](ctx context.Context, n *Node, path string, work func() (T, error)) (none T, _ error) {
	stored, _ := n.turns.LoadOrStore(path, &turn{taken: make(chan struct{}, 1)})
	t, done, now := stored.(*turn), make(chan error, 1), time.Now()
	var overdue <-chan time.Time
	if since := t.since.Load(); since != nil {
		overdue = time.After(SpinUpTime - now.Sub(*since))
	}
	var result T
	select {
	case <-overdue:
		return none, fmt.Errorf("%s %w", path, ErrHung)
	case t.taken <- struct{}{}:
		now = time.Now()
		t.since.Store(&now)
		go func() {
			defer func() { <-t.taken }()
			var err error
			result, err = work()
			t.since.Store(nil)
			done <- err
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, fmt.Errorf("%s %w", path, ErrHung)
	}
}

// open opens a directory of an offer whose disk is mounted.
func (n *Node) open(dir string) (*os.File, error) {
	all, err := Read(n.DataDir)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(o Offer) bool { return cluster.WithinPath(dir, o.Path) })
	if i < 0 || filepath.Clean(dir) != dir {
		return nil, fmt.Errorf("%s %w", dir, ErrNotOffered)
	}
	f, err := openWithoutLinks(dir) // first, because that triggers an automounter
	mounted, _ := mountPoints()     // without the list, no disk counts as mounted
	for _, m := range all[i].Mounts {
		if cluster.WithinPath(dir, m) && !slices.Contains(mounted, m) {
			_ = f.Close() // it may be nil
			return nil, fmt.Errorf("%s is not mounted", m)
		}
	}
	return f, err
}

func openWithoutLinks(dir string) (*os.File, error) {
	at, err := os.Open("/")
	for name := range strings.SplitSeq(dir[1:], "/") {
		if err != nil {
			break
		}
		parent := at
		at, err = openChild(parent, name)
		_ = parent.Close() // it was only read
	}
	return at, err
}

func openChild(parent *os.File, name string) (*os.File, error) {
	path := filepath.Join(parent.Name(), name)
	fd, err := unix.Openat(int(parent.Fd()), name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	switch {
	case errors.Is(err, unix.EINTR):
		return openChild(parent, name)
	case errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP):
		return nil, fmt.Errorf("%s is a symbolic link or a file", path)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

// pathOf returns a path that leads to f while that is open, whatever happens to its name.
func pathOf(f *os.File) string { return fmt.Sprint("/proc/self/fd/", f.Fd()) }

func (v Volume) validate() error {
	if v.Path() == "" || !filepath.IsLocal(v.Name) || v.Name == "." || strings.Contains(v.Name, "/") {
		return fmt.Errorf("volume %q has no valid location", v.Name)
	}
	return v.Validate()
}

// With calls work with a path of the volume's directory that is valid until it returns. If the directory cannot be used, it
// removes its pin, which would keep an unmounted disk busy.
func With[T any](ctx context.Context, n *Node, v Volume, work func(dir string) (T, error)) (none T, _ error) {
	if err := v.validate(); err != nil {
		return none, err
	}
	return inTurn(ctx, n, v.dir(), func() (T, error) {
		f, err := n.open(v.dir())
		if err == nil {
			defer f.Close()
			err = n.checkContents(v, pathOf(f))
		}
		if err != nil {
			return none, errors.Join(err, n.unpin(v.Name))
		}
		return work(pathOf(f))
	})
}

// checkContents refuses an existing directory that holds more than its own files.
func (n *Node) checkContents(v Volume, opened string) error {
	if v.Directory == "" {
		return nil
	}
	if entries, _ := os.ReadDir(filepath.Join(opened, cluster.VolumesDirectory)); len(entries) > 0 {
		return fmt.Errorf("%s contains other volumes in %s", v.Directory, cluster.VolumesDirectory)
	}
	mounted, err := mountPoints()
	if i := slices.IndexFunc(mounted, func(m string) bool { return strings.HasPrefix(m, v.Directory+"/") }); i >= 0 {
		return fmt.Errorf("%s is another file system, which would look empty; use a volume for each", mounted[i])
	}
	return errors.Join(err, checkReserved(v.Directory, append(slices.Clone(v.Reserved), n.DataDir)))
}

// Create makes the directory of a volume on a disk, unless it exists. It never creates an existing directory.
func (n *Node) Create(ctx context.Context, v Volume) error {
	if err := v.validate(); err != nil || v.Disk == "" {
		return err
	}
	_, err := inTurn(ctx, n, v.dir(), func() (any, error) {
		if err := n.mkdir(filepath.Dir(v.dir()), 0o700); err != nil { // like Docker's, it is closed to the host's users
			return nil, err
		}
		return nil, n.mkdir(v.dir(), 0o755)
	})
	return err
}

func (n *Node) mkdir(dir string, mode uint32) error {
	parent, err := n.open(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	if err := unix.Mkdirat(int(parent.Fd()), filepath.Base(dir), mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("create %s: %w", dir, err)
	}
	return nil
}

// Remove deletes the data of a volume on a disk, which must be mounted. It leaves an existing directory as it is, and all
// data in an offer that was withdrawn.
func (n *Node) Remove(ctx context.Context, v Volume) error {
	if err := v.validate(); err != nil {
		return err
	}
	_, err := inTurn(ctx, n, v.dir(), func() (any, error) {
		if err := n.unpin(v.Name); err != nil || v.Directory != "" {
			return nil, err
		}
		parent, err := n.open(filepath.Dir(v.dir()))
		if errors.Is(err, ErrNotOffered) || errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		defer parent.Close()
		return nil, os.RemoveAll(filepath.Join(pathOf(parent), v.Name))
	})
	return err
}
