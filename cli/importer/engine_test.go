package importer

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/project/importer"
)

// withDocker puts a script in place of the program docker.
func withDocker(t *testing.T, script string) *engine {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "docker"), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return &engine{}
}

func TestTheOutputOfTheOldHostIsCheckedAndBounded(t *testing.T) {
	id := strings.Repeat("a", 64)
	listed := `[ "$1" != ps ] || exec echo ` + id + "\n"
	for want, script := range map[string]string{
		"something other than IDs": "echo --help",
		"too large":                "exec yes " + id,
		"not what Docker prints":   listed + `echo '[{"Id": 1, "s3cr3t": 2}]'`,
		"invalid ID":               listed + `echo '[{"Id": "$(reboot)", "Image": "` + id + `"}]'`,
		"permission denied":        `printf 'permission denied\033[2J' >&2; exit 1`,
	} {
		_, err := withDocker(t, script).inventory(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) || strings.ContainsAny(err.Error(), "\x1b") || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("want %q: %v", want, err)
		}
	}
	h, err := withDocker(t, listed+"echo []; echo No such container >&2; exit 1").inventory(t.Context())
	if err != nil || len(h.Containers) != 0 {
		t.Errorf("a container that was removed meanwhile gives %+v, %v", h, err)
	}
}

func TestAConsumerSeesTheEndOnlyAfterTheProducerHasSucceeded(t *testing.T) {
	e := withDocker(t, "echo half; echo broken >&2; exit 2")
	var consumed error
	err := pipe(t.Context(), func(ctx context.Context, w io.Writer) error { return e.run(ctx, "", w, "docker") },
		func(r io.Reader) error { _, consumed = io.ReadAll(r); return consumed })
	if exit, ok := errors.AsType[*exitError](err); !ok || exit.messages != "broken" || consumed == nil {
		t.Errorf("the copy ends with %v, and its consumer with %v", err, consumed)
	}
	refusal := errors.New("refused")
	e = withDocker(t, "exec yes")
	err = pipe(t.Context(), func(ctx context.Context, w io.Writer) error { return e.run(ctx, "", w, "docker") }, func(io.Reader) error { return refusal })
	if err != refusal {
		t.Errorf("a refusal ends the copy with %v", err)
	}
}

// archiveOf returns a tar archive. An entry is a directory/, a file, a symbolic link->target, or a hard link=>target.
func archiveOf(entries ...string) *tar.Reader {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range entries {
		h := &tar.Header{Name: name, Mode: 0o600, Size: int64(len(filepath.Base(name)))}
		if from, to, ok := strings.Cut(name, "->"); ok {
			h = &tar.Header{Name: from, Linkname: to, Typeflag: tar.TypeSymlink}
		} else if from, to, ok := strings.Cut(name, "=>"); ok {
			h = &tar.Header{Name: from, Linkname: to, Typeflag: tar.TypeLink}
		} else if strings.HasSuffix(name, "/") {
			h = &tar.Header{Name: name, Typeflag: tar.TypeDir}
		}
		_ = w.WriteHeader(h) // the test fails without it
		_, _ = w.Write([]byte(filepath.Base(name))[:h.Size])
	}
	_ = w.Close()
	return tar.NewReader(&b)
}

func TestAReportHasOnlySmallFilesInsideItsDirectory(t *testing.T) {
	small := importer.Report{MaxBytes: 10}
	files, err := readReport(archiveOf("conf/", "conf/a/", "conf/a/b"), small)
	if want := []importer.File{{Name: "a/b", Mode: 0o644, Content: []byte("b")}}; err != nil || !reflect.DeepEqual(files, want) {
		t.Errorf("got %+v, %v", files, err)
	}
	for _, entry := range []string{"conf/../../.ssh", "conf//etc/a", "conf/a->/etc/passwd", "conf/a-large-file"} {
		if files, err := readReport(archiveOf("conf/", entry), small); err == nil {
			t.Errorf("%s gives %+v", entry, files)
		}
	}
}

func TestAVolumeIsComparedByContentAndOmitsOtherMounts(t *testing.T) {
	list := func(m oldMount, entries ...string) (l listing) {
		if err := l.read(archiveOf(entries...), tar.NewWriter(io.Discard), m.rename); err != nil {
			t.Fatal(err)
		}
		return l
	}
	sent := list(oldMount{path: "/data", nested: []string{"/data/keys"}}, "data/", "data/a", "data/b=>data/a", "data/c->a", "data/keys/", "data/keys/k")
	if different := differences(sent.hashes, list(oldMount{}, "./", "./a", "./b=>./a", "./c->a").hashes); different != nil {
		t.Errorf("these differ: %v", different)
	}
	if different := differences(sent.hashes, list(oldMount{}, "./", "./b", "./c->b", "./d").hashes); strings.Join(different, " ") != "a b c d" {
		t.Errorf("these differ: %v", different)
	}
}

func TestALoginComesFromAVariableOrItsFileAndStaysData(t *testing.T) {
	const password = `p'a"s$(exit 3)\s` + "`"
	file := fixture.AddFile(t, t.TempDir(), "password", password+"\n")
	for _, c := range []struct{ variable, stated string }{{"POSTGRES_PASSWORD=" + password, ""}, {"POSTGRES_PASSWORD_FILE=" + file, ""}, {"A=b", password}} {
		sh := exec.CommandContext(t.Context(), "sh", "-s")
		sh.Env = []string{"PATH=" + os.Getenv("PATH"), c.variable}
		sh.Stdin = strings.NewReader(dialectOf(importer.Postgres).script(importer.Database{Password: c.stated}, password,
			`printf '%s|%s|%s' "$PGUSER" "$PGPASSWORD" "$PGDATABASE"`))
		if got := fixture.Run(t, sh); got != "postgres|"+password+"|"+password {
			t.Errorf("%s gives %s", c.variable, got)
		}
	}
}

func TestCountsOmitKeysThatExpire(t *testing.T) {
	got := parseCounts("# Keyspace\r\ndb0:keys=5,expires=2,avg_ttl=1\r\ndb1:keys=1,expires=1\r\npublic.\"a b\" 7\norders\t0\n")
	if want := map[string]int64{"db0": 3, `public."a b"`: 7, "orders": 0}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v", got)
	}
}

func TestOnlyTheMarkAfterAnRDBFileIsRemoved(t *testing.T) {
	file := "REDIS0011" + strings.Repeat("0", 50) + "\xff01234567"
	for _, mark := range []string{"", strings.Repeat("5a", 20)} {
		var got strings.Builder
		trimmer := &rdbTrimmer{w: &got}
		for _, b := range []byte(file + mark) {
			_, _ = trimmer.Write([]byte{b}) // a Builder never fails
		}
		if err := trimmer.flush(); err != nil || got.String() != file {
			t.Errorf("got %q, %v", &got, err)
		}
	}
}
