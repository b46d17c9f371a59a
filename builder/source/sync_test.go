package source

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tonistiigi/fsutil"

	"paas/internal/testutil/fixture"
)

// synchronised lists a tree as it is offered to BuildKit.
func synchronised(t *testing.T, files map[string]string) (syncedFiles, *int) {
	t.Helper()
	tr, err := List(t.Context(), fixture.Root(t, files), Spec{Dir: ".", Dockerfile: "Dockerfile"}, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	if !tr.Lacks("Dockerfile") || !tr.Syncable() {
		t.Errorf("lacks the Dockerfile: %t, syncable: %t", tr.Lacks("Dockerfile"), tr.Syncable())
	}
	sent := new(int)
	return tr.synced(func() { *sent++ }), sent
}

// The order is checked with BuildKit's own validator.
func TestSyncedFilesComeInOrderAfterTheirFolders(t *testing.T) {
	s, sent := synchronised(t, map[string]string{"Dockerfile": "", "a/b": "1", "a-b": "2", "a.b/c": "3", "x/y/keep": "4",
		"x/y/z": "", "x/w": "", ".dockerignore": "Dockerfile\n.dockerignore\nx\n!x/y/keep\n"})
	var rules fsutil.Validator
	var got []string
	err := s.Walk(t.Context(), "/", func(name string, d fs.DirEntry, err error) error {
		info, infoErr := d.Info()
		got = append(got, name)
		return errors.Join(err, infoErr, rules.HandleChange(fsutil.ChangeKindAdd, name, info, nil))
	})
	if err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]string{"a", "a/b", "a-b", "a.b", "a.b/c", "x", "x/y", "x/y/keep"}, sortedByPath(got)); diff != "" {
		t.Error(diff)
	}
	for name, want := range map[string]string{"a/b": "1", "a-b": "2", "a.b/c": "3", "x/y/keep": "4"} {
		r, err := s.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if r.Close() != nil || err != nil || string(text) != want {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
	if *sent != 4 {
		t.Errorf("%d files were said to be sent", *sent)
	}
	for _, name := range []string{"Dockerfile", "a", "../x"} {
		r, err := s.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(r); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func sortedByPath(names []string) []string {
	return slices.SortedFunc(slices.Values(names), fsutil.ComparePath)
}

func TestSyncedFilesWalk(t *testing.T) {
	s, _ := synchronised(t, map[string]string{"Dockerfile": "", ".dockerignore": "Dockerfile\n.dockerignore", "a/b": "",
		"a/c/d": "", "a/e": "", "f": ""})
	for name, c := range map[string]struct {
		target, at string
		skip       error
		want       string
	}{
		"all":              {"/", "", nil, "a a/b a/c a/c/d a/e f"},
		"a folder":         {"a/c", "", nil, "a/c a/c/d"},
		"a file":           {"/f", "", nil, "f"},
		"nothing":          {"no", "", nil, ""},
		"without a folder": {"", "a/c", fs.SkipDir, "a a/b a/c a/e f"},
		"not after a file": {"", "a/b", fs.SkipDir, "a a/b f"},
		"nothing more":     {"", "a/b", fs.SkipAll, "a a/b"},
		"broken off":       {"", "a/b", errors.New("gone"), "a a/b"},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			err := s.Walk(t.Context(), c.target, func(name string, _ fs.DirEntry, _ error) error {
				got = append(got, name)
				if name == c.at {
					return c.skip
				}
				return nil
			})
			if strings.Join(got, " ") != c.want || (err != nil) != (name == "broken off") {
				t.Errorf("got %q, %v, want %q", got, err, c.want)
			}
		})
	}
}

func TestSyncedContextHasGeneratedFilesAndItsFolder(t *testing.T) {
	spec := Spec{Dir: ".", Under: "src", Extra: map[string][]byte{"paas/x": nil, "src/b": []byte("new")}}
	tree, err := List(t.Context(), fixture.Root(t, map[string]string{"a": "1", "b": "2"}), spec, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	files := tree.synced(func() {})
	var names []string
	for _, f := range files {
		names = append(names, f.Path)
	}
	if !slices.Equal(names, []string{"paas", "paas/x", "src", "src/a", "src/b"}) || files[4].Size != 3 {
		t.Errorf("got %v", files)
	}
}
