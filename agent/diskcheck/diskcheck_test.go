package diskcheck

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"paas/cluster"
)

// node is a running Checker with fake disks. The first letter of a volume's name is its device.
type node struct {
	*Checker
	mu      sync.Mutex
	names   []string
	errs    map[string]error // by volume
	frozen  chan struct{}    // writes to device "a" wait until it is closed
	writes  int
	lookups int
}

func startNode(t *testing.T, names ...string) *node {
	n := &node{names: names, errs: map[string]error{}, frozen: make(chan struct{})}
	close(n.frozen)
	n.Checker = New(Config{Volumes: n.refs, Dir: func(ctx context.Context, ref cluster.VolumeRef) (string, error) {
		n.change(func() { n.lookups++ })
		if ref.Name == "docker-hangs" {
			<-ctx.Done()
		}
		return string(ref.Name), ctx.Err()
	}})
	n.stat = func(dir string) (uint64, error) { return uint64(dir[0]), nil }
	n.write = func(dir string) (err error) {
		var frozen chan struct{}
		n.change(func() { n.writes, frozen, err = n.writes+1, n.frozen, n.errs[dir] })
		if dir[0] == 'a' {
			<-frozen
		}
		return err
	}
	go func() { _ = n.Run(t.Context()) }()
	synctest.Wait()
	return n
}

func (n *node) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *node) refs() (all []cluster.VolumeRef) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range n.names {
		all = append(all, cluster.VolumeRef{App: "blog", Mount: cluster.Mount{Volume: cluster.VolumeID(name), Name: cluster.VolumeName(name)}})
	}
	return all
}

// expect lets time pass, and compares the readings with a list such as "a1=ok b1=full".
func (n *node) expect(t *testing.T, after time.Duration, want string) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()
	var got []string
	for _, r := range n.Samples() {
		state := "ok"
		for i, value := range r.Values {
			if value == 1 {
				state = strings.Split(r.Names[i], `"`)[1]
			}
		}
		got = append(got, r.Labels[3]+"="+state)
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestVolumesOfOneDeviceShareAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "a1", "a2", "a3", "b1")
		n.expect(t, 9*interval, "a1=ok a2=ok a3=ok b1=ok")
		if n.writes != 20 || n.lookups != 4 {
			t.Errorf("10 rounds on 2 devices took %d writes and %d lookups", n.writes, n.lookups)
		}
	})
}

func TestHungDiskIsReportedAndStartsNoMoreTests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "a1", "a2", "b1")
		n.change(func() { n.frozen, n.writes = make(chan struct{}), 0 })
		n.expect(t, interval+hangTime-time.Second, "a1=ok a2=ok b1=ok")
		n.expect(t, time.Second, "a1=hung a2=hung b1=ok")
		n.change(func() { n.names = nil })
		n.expect(t, 2*interval, "")
		n.change(func() { n.names, n.writes = []string{"a1", "a2"}, 0 })
		n.expect(t, time.Hour, "a1=hung a2=hung")
		if n.writes != 0 {
			t.Errorf("%d more writes went to the hung disk", n.writes)
		}
		close(n.frozen)
		n.expect(t, 0, "a1=ok a2=ok")
		n.change(func() { n.names = nil })
		n.expect(t, interval, "")
		if len(n.volumes) > 0 {
			t.Errorf("volumes that are gone are kept: %v", n.volumes)
		}
	})
}

func TestErrorsAreReportedByKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "b1", "b2", "c", "e", "f", "gone", "not-root", "docker-hangs")
		n.change(func() {
			n.errs = map[string]error{"b1": syscall.ENOSPC, "b2": syscall.ENOSPC, "c": syscall.EDQUOT, "e": syscall.EROFS,
				"f": syscall.EIO, "gone": syscall.ENOENT, "not-root": syscall.EACCES}
		})
		n.expect(t, 3*interval, "b1=full b2=full c=full e=failing f=failing")
		n.change(func() { clear(n.errs) })
		n.expect(t, interval, "b1=ok b2=ok c=ok e=ok f=ok gone=ok not-root=ok")
	})
}

func TestWriteLeavesNoFile(t *testing.T) {
	dir, victim := t.TempDir(), filepath.Join(t.TempDir(), "file")
	if err := errors.Join(os.WriteFile(victim, []byte("data"), 0o600), os.Symlink(victim, filepath.Join(dir, testFile))); err != nil {
		t.Fatal(err)
	}
	f, err := openUnlinked(dir)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteString("test")
	_, statErr := statDir(dir)
	if err := errors.Join(err, f.Close(), statErr, writeBlock(dir)); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the directory has %v, %v", left, err)
	}
	if text, _ := os.ReadFile(victim); string(text) != "data" {
		t.Errorf("the target of a link now holds %q", text)
	}
}

func TestReservedBlocksAreNotFree(t *testing.T) {
	for fs, want := range map[*unix.Statfs_t]bool{
		{Bsize: 4096, Blocks: 1e6, Bfree: 5e4, Bavail: 0, Files: 100, Ffree: 50}:   true,
		{Bsize: 4096, Blocks: 1e6, Bfree: 5e4, Bavail: 5e4, Files: 100, Ffree: 0}:  true,
		{Bsize: 4096, Blocks: 1e6, Bfree: 5e4, Bavail: 256, Files: 100, Ffree: 50}: false,
		{Bsize: 4096}: false,
	} {
		if isFull(fs) != want {
			t.Errorf("isFull(%+v) is not %t", *fs, want)
		}
	}
}
