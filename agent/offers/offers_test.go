package offers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// withOffer returns a node that offers a directory with the file photos/a.
func withOffer(t *testing.T) (*Node, string) {
	if cluster.ValidateHostDirectory(os.TempDir()) != nil { // such as /dev/shm
		t.Setenv("TMPDIR", "/tmp")
	}
	n := &Node{DataDir: t.TempDir(), PinDir: t.TempDir()}
	o, err := Add(n.DataDir, t.TempDir())
	must(t, err)
	must(t, os.Mkdir(o.Path+"/photos", 0o755), os.WriteFile(o.Path+"/photos/a", nil, 0o644))
	return n, o.Path
}

func existing(dir string) Volume {
	return Volume{Name: "vol-1", VolumeLocation: cluster.VolumeLocation{Directory: dir}}
}

func onDisk(dir string) Volume {
	return Volume{Name: "vol-2", VolumeLocation: cluster.VolumeLocation{Disk: dir}}
}

func TestOnlyRealDirectoriesInAnOfferAreOpened(t *testing.T) {
	n, dir := withOffer(t)
	must(t, os.Symlink(n.DataDir, dir+"/out"), os.Symlink(".", dir+"/self"), n.Create(t.Context(), onDisk(dir)))
	for path, want := range map[string]string{
		dir + "/photos": "<nil>", dir + "/out": "symbolic link", dir + "/self/photos": "symbolic link", dir + "/photos/a": "or a file",
		dir + "/typo": "no such file", dir + "/..": "cannot be used", dir + "x": "not offered", dir: "other volumes",
		dir + "/PAAS-volumes/vol-2": "cannot be used",
	} {
		if _, err := With(t.Context(), n, existing(path), os.ReadDir); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", path, err, want)
		}
	}
}

func TestALinkThatAppearsAfterTheCheckHasNoEffect(t *testing.T) {
	n, dir := withOffer(t)
	_, err := With(t.Context(), n, existing(dir+"/photos"), func(opened string) ([]byte, error) {
		if err := errors.Join(os.Rename(dir+"/photos", dir+"/moved"), os.Symlink(n.DataDir, dir+"/photos")); err != nil {
			return nil, err
		}
		return os.ReadFile(opened + "/a")
	})
	must(t, err)
}

func TestRemoveDeletesOnlyWhatPaasHasCreated(t *testing.T) {
	n, dir := withOffer(t)
	v := onDisk(dir)
	must(t, n.Create(t.Context(), v), os.Symlink(dir+"/photos", v.dir()+"/link"))
	must(t, n.Remove(t.Context(), v), n.Remove(t.Context(), existing(dir+"/photos")))
	if left, _ := filepath.Glob(dir + "/*/*"); len(left) != 1 || left[0] != dir+"/photos/a" {
		t.Errorf("left: %v", left)
	}
}

func TestAMissingDiskIsNotUsedEvenIfItIsOfferedAgain(t *testing.T) {
	n, dir := withOffer(t)
	must(t, write(n.DataDir, []Offer{{Path: dir, Mounts: []string{dir}}}))
	_, err := Add(n.DataDir, dir)
	must(t, err)
	for _, err := range []error{n.Create(t.Context(), onDisk(dir)), n.Remove(t.Context(), onDisk(dir))} {
		if !strings.Contains(fmt.Sprint(err), "is not mounted") {
			t.Errorf("got %v", err)
		}
	}
}

func TestOffersOverlapNothingThatIsReserved(t *testing.T) {
	n, dir := withOffer(t)
	docker := t.TempDir()
	must(t, os.WriteFile(docker+"/docker.sock", nil, 0o600), os.Symlink(docker, dir+"/link"))
	for _, path := range []string{"/", "/etc", n.DataDir, docker, dir + "/link", dir + "/photos", dir + "/photos/a"} {
		if _, err := Add(n.DataDir, path, docker+"/docker.sock"); !cluster.HasCode(err, "volume_location") {
			t.Errorf("%s: %v", path, err)
		}
	}
	must(t, Withdraw(n.DataDir, dir))
	if len(n.Status(t.Context())) > 0 {
		t.Error("an offer is left")
	}
}

func TestAHungDiskBlocksOneCallAndNoCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, calls, disk := &Node{}, make(chan bool, 3), make(chan bool)
		defer close(disk)
		for range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), ProbeTime)
			_, err := inTurn(ctx, n, "/mnt/nas", func() (bool, error) { calls <- true; return <-disk, nil })
			cancel()
			if !errors.Is(err, ErrHung) || len(calls) != 1 {
				t.Errorf("%d calls: %v", len(calls), err)
			}
		}
	})
}

func TestCallsFailAtOnceWhileADiskStaysHung(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk, began := &Node{}, make(chan bool), time.Now()
		call := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), SpinUpTime)
			defer cancel()
			_, err := inTurn(ctx, n, "/mnt/nas", func() (bool, error) { return <-disk, nil })
			return err
		}
		for range 3 {
			if err := call(); !errors.Is(err, ErrHung) || time.Since(began) != SpinUpTime {
				t.Errorf("after %s: %v", time.Since(began), err)
			}
		}
		close(disk)
		synctest.Wait()
		must(t, call())
	})
}

func TestAHungOfferDoesNotHideTheSpaceOfOthers(t *testing.T) {
	n, dir := withOffer(t)
	share, err := Add(n.DataDir, t.TempDir())
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		n.turns.Store(share.Path, &turn{}) // it never becomes free
		n.Status(t.Context())
		if got := n.Spaces(); len(got) != 1 || got[0].Path != dir || got[0].TotalBytes == 0 {
			t.Errorf("got %+v", got)
		}
	})
}
