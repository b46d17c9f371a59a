package source

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// ignoreForms returns an ignore file with the one line secret.txt, in several encodings.
func ignoreForms() map[string]string {
	const text = "secret.txt\r\n"
	var wide strings.Builder // in UTF-16
	for _, c := range []byte(text) {
		wide.Write([]byte{c, 0})
	}
	return map[string]string{"LF": "secret.txt\n", "CRLF": text, "CR": "# why\rsecret.txt\r", "mark": "\ufeff" + text,
		"UTF-16": "\xff\xfe" + wide.String(), "UTF-16 without mark": wide.String(),
		"no final newline": "secret.txt", "blanks": "\n  \nsecret.txt  \n",
		"comment of a legacy code page": "# d\xe9j\xe0\n" + text, "NUL at the end": "secret.txt\x00"}
}

func TestIgnoreFileEncodings(t *testing.T) {
	for form, text := range ignoreForms() {
		for _, name := range []string{".dockerignore", ".DockerIgnore"} {
			root := fixture.Root(t, map[string]string{name: text, "index.html": "", "secret.txt": ""})
			got := packed(t, root, Spec{Dir: ".", Under: "site", Skip: func(n string) bool { return !InSite(".", n) }})
			if diff := cmp.Diff([]string{"site/index.html"}, got); diff != "" {
				t.Errorf("%s, %s: %s", name, form, diff)
			}
		}
		for _, name := range ignoreFiles {
			root := fixture.Root(t, map[string]string{"a/" + name: text, "a/index.html": "", "a/secret.txt": "", "secret.txt": ""})
			var b bytes.Buffer
			if err := Archive(t.Context(), root.Name(), &b); err != nil {
				t.Errorf("%s, %s: %v", name, form, err)
				continue
			}
			z, err := gzip.NewReader(&b)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff([]string{"./", "a/", "a/" + name, "a/index.html", "secret.txt"}, names(t, z)); diff != "" {
				t.Errorf("%s, %s: %s", name, form, diff)
			}
		}
	}
}

// PowerShell's >> appends UTF-16 to an ASCII file. The files that it lists must not be sent silently.
func TestIgnoreFileThatCannotBeReadStopsTheDeploy(t *testing.T) {
	root := fixture.Root(t, map[string]string{"a/.gitignore": "x\ns\x00e\x00c\x00\r\x00\n\x00", "a/sec": ""})
	err := Archive(t.Context(), root.Name(), &bytes.Buffer{})
	if cluster.KindOf(err) != cluster.KindBuildFailed || !strings.Contains(err.Error(), "a/.gitignore line 2") {
		t.Errorf("%v", err)
	}
}
