package git

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func pointerOf(text string) (id, pointer string) {
	hash := sha256.Sum256([]byte(text))
	id = hex.EncodeToString(hash[:])
	return id, fmt.Sprintf("%s\noid sha256:%s\nsize %d\n", pointerVersion, id, len(text))
}

// TestLFSObjectsAreStoredAtomically, and come back in the places of their pointers.
func TestLFSObjectsAreStoredAtomically(t *testing.T) {
	repo, tmp, tree := t.TempDir(), t.TempDir(), t.TempDir()
	id, pointer := pointerOf("a photo")
	if err := StoreLFS(repo, tmp, id, strings.NewReader("half a ph")); !errors.Is(err, ErrHashMismatch) || HasLFS(repo, id) {
		t.Errorf("half a file: %v", err)
	}
	if err := StoreLFS(repo, tmp, id, io.MultiReader(strings.NewReader("a"), errReader{})); err == nil || HasLFS(repo, id) {
		t.Errorf("a pusher who hung up: %v", err)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v %v", left, err)
	}
	for range 2 { // the same file again is no error
		if err := StoreLFS(repo, tmp, id, strings.NewReader("a photo")); err != nil {
			t.Fatal(err)
		}
	}
	if all, err := ListLFS(repo); err != nil || !slices.Equal(all, []Pointer{{ID: id, Bytes: 7}}) {
		t.Errorf("listed: %v %v", all, err)
	}

	_, lost := pointerOf("another photo")
	for name, text := range map[string]string{"photo.bin": pointer, "lost.bin": lost, "readme": pointerVersion + " is how one begins\n"} {
		fixture.WriteFile(t, filepath.Join(tree, name), text)
	}
	fill := func() {
		t.Helper()
		if err := ResolvePointers(t.Context(), tree, func(p Pointer) (io.ReadCloser, error) { return OpenLFS(repo, p.ID) }); err != nil {
			t.Fatal(err)
		}
	}
	is := func(name, want string) {
		t.Helper()
		if text, err := os.ReadFile(filepath.Join(tree, name)); err != nil || string(text) != want {
			t.Errorf("%s: %q %v, want %q", name, text, err, want)
		}
	}
	fill()
	is("photo.bin", pointer) // a tree that does not use Git LFS may have texts about it
	fixture.WriteFile(t, filepath.Join(tree, ".gitattributes"), "*.bin filter=lfs diff=lfs\n")
	fill()
	is("photo.bin", "a photo")
	is("lost.bin", lost)
}

type errReader struct{}

func (errReader) Read([]byte) (int, error) { return 0, fs.ErrClosed }

func FuzzParsePointer(f *testing.F) {
	_, pointer := pointerOf("x")
	f.Add([]byte(pointer))
	f.Add([]byte(pointerVersion + "\noid sha256:\nsize -1\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, ok := parsePointer(text)
		if ok && (len(p.ID) != 64 || p.Bytes < 0 || !bytes.Contains(text, []byte(p.ID))) {
			t.Errorf("%q is %+v", text, p)
		}
	})
}
