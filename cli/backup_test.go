package cli

import (
	"archive/zip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/fixture"
)

// writeReleasedBackup writes what the first release backed up, with another passphrase.
func writeReleasedBackup(w io.Writer, pass cluster.Redacted) error {
	archive, err := zip.OpenReader(filepath.Join("..", "test", "released", "format1.zip"))
	if err != nil {
		return err
	}
	defer archive.Close()
	f, err := archive.Open("state.backup")
	if err != nil {
		return err
	}
	defer f.Close()
	plain, err := identity.DecryptBackup(f, "a-long-passphrase-for-a-test")
	if err != nil {
		return err
	}
	out, err := identity.EncryptBackup(w, pass)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, plain)
	return errors.Join(err, out.Close())
}

// A backup has its name once it is whole, and no file beside it.
func TestABackupIsWholeOrNotThere(t *testing.T) {
	b := newBench(t)
	b.env["PAAS_BACKUP_PASSPHRASE"] = "correct horse battery"
	if err := os.Mkdir("out", 0o700); err != nil {
		t.Fatal(err)
	}
	files := func() (names []string) {
		entries, err := os.ReadDir("out")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			names = append(names, e.Name())
		}
		return names
	}
	if code, said := b.run([]string{"backup", "create", "out/x.backup", "--with-images"}); code != 0 ||
		!strings.Contains(said, "Not included: volume data") {
		t.Fatalf("exit %d: %s", code, said)
	}
	before := fixture.ReadFile(t, "out/x.backup")
	if code, said := b.run([]string{"backup", "create", "out/x.backup"}); code != display.ExitConflict {
		t.Errorf("over another one: exit %d: %s", code, said)
	}
	b.env["PAAS_BACKUP_PASSPHRASE"] = "short"
	if code, said := b.run([]string{"backup", "create", "out/y.backup"}); code == 0 {
		t.Errorf("with a short passphrase: %s", said)
	}
	if after, err := os.ReadFile("out/x.backup"); err != nil || string(after) != string(before) {
		t.Errorf("the first backup changed: %v", err)
	}
	if got := files(); !slices.Equal(got, []string{"x.backup"}) {
		t.Errorf("there are %v", got)
	}
}

// A passphrase crosses the API as JSON, which has no place for other bytes: the
// backup would be sealed with one that nobody knows.
func TestPassphrasesAreText(t *testing.T) {
	dir := t.TempDir()
	fixture.AddFile(t, dir, "pass", "caf\xe9 and more\n")
	b := &bench{t: t, root: verbs(), env: map[string]string{"HOME": dir}}
	if code, said := b.run([]string{"backup", "restore", "file", "--data=" + dir + "/new",
		"--passphrase-file=" + filepath.Join(dir, "pass")}); code != display.ExitUsage {
		t.Errorf("exit %d: %s", code, said)
	}
}

// What a restore says to do next works when it is pasted, and says what the state lacks.
func TestARestoreSaysWhatToDoNext(t *testing.T) {
	b := newBench(t)
	b.env["PAAS_BACKUP_PASSPHRASE"] = "correct horse battery"
	for _, line := range []string{"backup create x.backup", "backup restore x.backup --data restored"} {
		code, said := b.run(strings.Fields(line))
		if code != 0 {
			t.Fatalf("paas %s: %d %s", line, code, said)
		}
		if !strings.Contains(line, "restore") {
			continue
		}
		dir, err := filepath.Abs("restored")
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"paas server --data " + dir + "\n", "paas up --detach --data " + dir + "\n",
			"Next: paas server", "no volume data"} {
			if !strings.Contains(said, want) {
				t.Errorf("%q is not in:\n%s", want, said)
			}
		}
	}
}
