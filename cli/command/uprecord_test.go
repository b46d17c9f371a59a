package command

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"paas/cli/display"
	"paas/internal/testutil/fixture"
)

func TestOneProcessPerDataDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	first, err := LockData(dir)
	if err != nil {
		t.Fatal(err)
	}
	me := &UpRecord{PID: os.Getpid(), Began: ProcessStart(os.Getpid())}
	if err := me.Write(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := LockData(dir); display.ExitCode(err) != display.ExitConflict ||
		!strings.Contains(display.AsError(err).Hint, "paas down --data "+dir) {
		t.Fatalf("second process: %v", err)
	}
	first.Release()
	again, err := LockData(dir)
	if err != nil {
		t.Fatal(err)
	}
	again.Release()
}

func TestARecordKnowsItsProcess(t *testing.T) {
	me := &UpRecord{PID: os.Getpid(), Began: ProcessStart(os.Getpid())}
	if !me.Alive() {
		t.Error("this process does not know itself")
	}
	if (&UpRecord{PID: os.Getpid(), Began: "another time"}).Alive() {
		t.Error("a process with the same number counts as the same one")
	}
	cmd := exec.Command("true")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	child := &UpRecord{PID: cmd.Process.Pid, Began: ProcessStart(cmd.Process.Pid)}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	if child.Alive() || (&UpRecord{}).Alive() {
		t.Error("a process that ended lives")
	}
}

// A copied data directory holds the original's record: its process is not the
// copy's to stop, nor its context the copy's to drop.
func TestACopyIsNotTheOriginalsProcess(t *testing.T) {
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	me := &UpRecord{PID: os.Getpid(), Began: ProcessStart(os.Getpid()), Data: dir, Context: DevContext,
		Cluster: "feedfeedfeedfeed"}
	if err := errors.Join(me.Write(dir), os.Symlink(dir, link)); err != nil {
		t.Fatal(err)
	}
	if r, err := ReadRecord(link); err != nil || !r.Alive() {
		t.Errorf("by another name of the same directory: %+v, %v", r, err)
	}
	other := t.TempDir()
	if err := me.Write(other); err != nil {
		t.Fatal(err)
	}
	if r, err := ReadRecord(other); err != nil || r.Alive() || r.Context != "" || r.Cluster != me.Cluster {
		t.Errorf("in a copy: %+v, %v", r, err)
	}
}

func TestOverwriteKeepsToTheFilesPlace(t *testing.T) {
	full := errors.New("no space left on device")
	path := filepath.Join(t.TempDir(), "up.json")
	if err := overwrite(path, []byte("new"), full); !errors.Is(err, full) {
		t.Errorf("without the file: got %v", err)
	}
	fixture.WriteFile(t, path, "a longer old text")
	if err := overwrite(path, []byte("new"), full); err != nil {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(path); string(got) != "new" {
		t.Errorf("got %q", got)
	}
}
