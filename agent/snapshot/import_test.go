package snapshot

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"paas/internal/testutil/fixture"
)

func shell(t *testing.T, dir, line string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", line)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return string(out)
}

// archiveOf returns a tar in which each regular file has the content "data".
func archiveOf(t testing.TB, entries ...tar.Header) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, h := range entries {
		var content string
		if h.Typeflag == 0 {
			content = "data"
		}
		h.Size, h.Mode, h.Uid, h.Gid = int64(len(content)), 0o755, os.Getuid(), os.Getgid()
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(w, content) // Close reports a failure
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func gzipped(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(data) // a buffer takes everything
	_ = w.Close()
	return out.Bytes()
}

func TestImportPreservesWhatTarWrites(t *testing.T) {
	from := t.TempDir()
	shell(t, from, `mkdir -p a/b empty; echo one >a/b/f; ln a/b/f twin; ln -s /usr/bin/python out; ln -s ../twin a/in
		echo long >"a/$(printf '%0200d' 1)"; truncate -s 1M sparse; chmod 2750 a; chmod 4711 twin; chmod 770 .
		[ "$(id -u)" != 0 ] || chown -h 1234:5678 . a out sparse
		find . -exec touch -hd '2020-01-02 03:04:05' {} +`)
	const list = `(find . -printf '%p %y %m %U:%G %n %l %T@\n'; find . -type f -exec cksum {} +) | sort`
	for _, pack := range []string{"tar -c .", "tar -cz .", "tar -cS .", "tar -cS --format=posix .", "tar -c . ./twin", "busybox tar -c ."} {
		t.Run(pack, func(t *testing.T) {
			if _, err := exec.LookPath(strings.Fields(pack)[0]); err != nil {
				fixture.Missing(t, "%v", err)
			}
			to := t.TempDir()
			result, err := Import(to, strings.NewReader(shell(t, from, pack)), nil)
			if err != nil || result.Files != 3 {
				t.Fatalf("got %+v, %v", result, err)
			}
			if got, want := shell(t, to, list), shell(t, from, list); got != want {
				t.Errorf("got\n%swant\n%s", got, want)
			}
		})
	}
}

func TestImportRefusesHostileArchives(t *testing.T) {
	parent := t.TempDir()
	shell(t, parent, "echo secret >outside")
	link := func(name, target string) tar.Header {
		return tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target}
	}
	hard := func(target string) tar.Header { return tar.Header{Typeflag: tar.TypeLink, Name: "h", Linkname: target} }
	for want, all := range map[string][][]tar.Header{
		"absolute, or contains ..": {{{Name: "../outside"}}, {{Name: "a/../../outside"}}, {{Name: parent + "/outside"}}},
		"not a directory":          {{link("l", parent), {Name: "l/outside"}}, {link("l", ".."), {Name: "l/x/y"}}, {{Name: "f"}, {Name: "f/g"}}},
		"hard link to a file":      {{hard("../outside")}, {hard(parent + "/outside")}},
		"link to":                  {{link("l", ".."), hard("l/outside")}, {hard("missing")}},
		"device":                   {{{Typeflag: tar.TypeChar, Name: "null"}}, {{Typeflag: tar.TypeBlock, Name: "disk"}}},
		"100 directories deep":     {{{Name: strings.Repeat("d/", 1500) + "f"}}},
		"longer than 4096":         {{{Name: strings.Repeat("x", 5000)}}},
		"own directory":            {{link(".", parent)}},
		"not supported":            {{{Typeflag: 'D', Name: "incremental"}}},
	} {
		for _, entries := range all {
			dir, _ := os.MkdirTemp(parent, "volume")
			if _, err := Import(dir, bytes.NewReader(archiveOf(t, entries...)), nil); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", entries, err, want)
			}
		}
	}
	dir, _ := os.MkdirTemp(parent, "volume")
	if _, err := Import(dir, bytes.NewReader(archiveOf(t, link("l", "../outside"), tar.Header{Name: "l"})), nil); err != nil {
		t.Errorf("a file does not replace a link: %v", err)
	}
	if got := shell(t, parent, "cat outside; stat -c %h outside; ls | grep -v ^volume"); got != "secret\n1\noutside\n" {
		t.Errorf("outside the volume: %q", got)
	}
}

func TestImportRefusesIncompleteInput(t *testing.T) {
	whole := archiveOf(t, tar.Header{Name: "a"}, tar.Header{Name: "b"})
	packed := gzipped(whole)
	damaged := bytes.Clone(packed)
	damaged[len(damaged)-6]++
	inputs := map[io.Reader]string{
		bytes.NewReader(nil):                                "empty",
		bytes.NewReader(packed[:len(packed)-1]):             "truncated",
		bytes.NewReader(gzipped(whole[:1024])):              "truncated",
		bytes.NewReader(damaged):                            "damaged",
		strings.NewReader(strings.Repeat("not a tar", 200)): "neither a tar",
		bytes.NewReader(bytes.Repeat(whole, 2)):             "more data follows",

		io.MultiReader(bytes.NewReader(whole), iotest.ErrReader(io.ErrUnexpectedEOF)): "truncated",
	}
	for _, size := range []int{1, 512, 514, 516, 1024, 2048, len(whole) - 512, len(whole) - 1} {
		inputs[bytes.NewReader(whole[:size])] = "truncated"
	}
	for in, want := range inputs {
		if _, err := Import(t.TempDir(), in, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestImportCompletesAndReportsWhatAnArchiveLacks(t *testing.T) {
	old, dir := t.TempDir(), t.TempDir()
	shell(t, old, "chmod 1770 .")
	like, _ := os.Stat(old)
	archive := archiveOf(t, tar.Header{Name: "a/b/f", PAXRecords: map[string]string{"SCHILY.xattr.user.x": "y"}},
		tar.Header{Typeflag: tar.TypeFifo, Name: "pipe"}, tar.Header{Name: "gone"},
		tar.Header{Typeflag: tar.TypeReg, Name: "gone", PAXRecords: map[string]string{removedRecord: "1"}})
	result, err := Import(dir, bytes.NewReader(archive), like)
	if err != nil || result.Pipes != 1 || result.Attributes != 1 {
		t.Errorf("got %+v, %v", result, err)
	}
	if got := shell(t, dir, `find . -printf '%p %m,'`); got != ". 1770,./a 755,./a/b 755,./a/b/f 755," {
		t.Errorf("got %s", got)
	}
}

func TestImportReportsAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4k"); err != nil {
		fixture.Missing(t, "cannot mount a small file system: %v", err)
	}
	defer func() { _ = syscall.Unmount(dir, 0) }() // otherwise the removal of dir fails
	if _, err := Import(dir, bytes.NewReader(archiveOf(t, tar.Header{Name: "a"}, tar.Header{Name: "b"})), nil); !errors.Is(err, ErrDiskFull) {
		t.Errorf("got %v", err)
	}
}

func FuzzImport(f *testing.F) {
	f.Add(archiveOf(f, tar.Header{Typeflag: tar.TypeSymlink, Name: "l", Linkname: ".."}, tar.Header{Name: "l/f"}))
	f.Add(gzipped(archiveOf(f, tar.Header{Name: "./a/f"})))
	f.Fuzz(func(t *testing.T, archive []byte) {
		if bytes.Contains(archive, []byte("GNU.sparse")) {
			t.Skip("it could fill the disk")
		}
		parent := t.TempDir()
		dir, _ := os.MkdirTemp(parent, "volume")
		_, _ = Import(dir, bytes.NewReader(archive), nil)
		if all, _ := os.ReadDir(parent); len(all) != 1 {
			t.Errorf("next to the volume: %v", all)
		}
	})
}

func TestSingleFilesStayInsideTheVolume(t *testing.T) {
	parent := t.TempDir()
	shell(t, parent, `echo secret >outside; mkdir -p v/d; cd v; echo inside >d/f; mkfifo pipe
		ln -s d/f in; ln -s ../outside up; ln -s "$(cd ..; pwd)" absolute; ln -s .. parent`)
	dir := filepath.Join(parent, "v")
	var out bytes.Buffer
	if err := ReadFile(dir, "in", &out); err != nil || out.String() != "inside\n" {
		t.Errorf("got %q, %v", &out, err)
	}
	for _, name := range []string{"up", "absolute/outside", "parent/outside", "../outside", "pipe", "pipe/f", "d"} {
		if err := ReadFile(dir, name, io.Discard); err == nil {
			t.Errorf("%s was read", name)
		}
		if err := ReplaceFile(dir, name, strings.NewReader("x")); err == nil {
			t.Errorf("%s was written", name)
		}
	}
	for _, name := range []string{"absolute", "parent", "..", "pipe"} {
		if list, err := List(dir, name, ""); err == nil {
			t.Errorf("%s has %+v", name, list)
		}
	}
	if got := shell(t, parent, "cat outside; ls"); got != "secret\noutside\nv\n" {
		t.Errorf("outside the volume: %q", got)
	}
}

func TestAFileIsWrittenCompletelyOrNotAtAll(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, "echo old >f; chmod 600 f")
	broken := io.MultiReader(strings.NewReader("a part"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := CreateFile(dir, "f", strings.NewReader("x")); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v", err)
	}
	if err := ReplaceFile(dir, "f", broken); err == nil || shell(t, dir, "cat f; ls -A") != "old\nf\n" {
		t.Errorf("a broken upload returns %v, or has changed something", err)
	}
	if err := errors.Join(ReplaceFile(dir, "f", strings.NewReader("new ")), CreateFile(dir, "g", strings.NewReader("more "))); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, dir, "cat f g; stat -c '%n %a' $(ls -A)"); got != "new more f 600\ng 644\n" {
		t.Errorf("got %q", got)
	}
}

func TestListContinuesAfterItsLimit(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, "touch $(seq 1000 1500); ln -s /etc z")
	first, err := List(dir, ".", "")
	if err != nil || len(first.Files) != listLimit || first.Next != "1499" {
		t.Fatalf("got %+v, %v", first, err)
	}
	rest, err := List(dir, ".", first.Next)
	if err != nil || len(rest.Files) != 2 || rest.Next != "" || rest.Files[0].Name != "1500" || rest.Files[1].Target != "/etc" {
		t.Errorf("got %+v, %v", rest, err)
	}
}

func TestTimesOfDirectoriesNeedBoundedMemory(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	f, at, names := newFolderTimes(root), time.Unix(1e9, 0), []string{".", "a", "a/b", "c", "c/d"}
	for _, name := range names {
		f.bytes = maxFolderBytes
		f.note(&tar.Header{Typeflag: tar.TypeDir, Name: name, ModTime: at})
		if err := root.MkdirAll(name, 0o755); err != nil || len(f.times) > 3 {
			t.Fatalf("%s: %v, with %v", name, err, f.times)
		}
	}
	f.restore()
	for _, name := range names {
		if info, err := root.Stat(name); err != nil || !info.ModTime().Equal(at) {
			t.Errorf("%s has lost its time: %v", name, err)
		}
	}
}

func TestImportRefusesASparseFileThatExceedsTheDiskBeforeWritingIt(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	archive := shell(t, from, "truncate -s 15T huge; tar -cS huge")
	if _, err := Import(to, strings.NewReader(archive), nil); !errors.Is(err, ErrDiskFull) {
		t.Errorf("got %v", err)
	}
	if left := shell(t, to, "ls"); left != "" {
		t.Errorf("it wrote %s", left)
	}
}
