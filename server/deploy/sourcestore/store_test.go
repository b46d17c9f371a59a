package sourcestore

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"paas/server/control/controltest"
)

func TestAFullDiskBlocksOnlyTheSourcesThatAreNotHere(t *testing.T) {
	var full error
	s := New(controltest.New(t), Config{Dir: t.TempDir(), TempDir: t.TempDir(), CheckRoom: func() error { return full }})
	archive := filepath.Join(t.TempDir(), "archive")
	if err := os.WriteFile(archive, []byte("source"), 0o600); err != nil {
		t.Fatal(err)
	}
	name, err := s.Add(t.Context(), archive)
	if err != nil {
		t.Fatal(err)
	}

	full = errors.New("the disk is full")
	var content []byte
	read := func(r io.Reader) (err error) { content, err = io.ReadAll(r); return err }
	if err := s.Read(t.Context(), name, read); err != nil || string(content) != "source" {
		t.Errorf("a stored source reads as %q, %v", content, err)
	}
	if err := s.Read(t.Context(), "elsewhere", read); !errors.Is(err, full) {
		t.Errorf("a source of another server returns %v", err)
	}
	if _, err := s.Add(t.Context(), archive); !errors.Is(err, full) {
		t.Errorf("a new source returns %v", err)
	}
}
