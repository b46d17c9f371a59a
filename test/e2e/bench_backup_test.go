//go:build e2e && bench

package e2e

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// backupCost is the cost of one backup or restore.
type backupCost struct {
	took, cpu time.Duration
	// peakBytes is the resident memory. It includes mappedBytes of files such as the program, which is 0 if unknown.
	peakBytes, mappedBytes, storedBytes int64
}

func (c backupCost) String() string {
	return fmt.Sprintf("%6.2f s, %6.2f s CPU, %3d MB resident (%2d mapped), %8.2f MB stored", c.took.Seconds(), c.cpu.Seconds(),
		c.peakBytes/1e6, c.mappedBytes/1e6, float64(c.storedBytes)/1e6)
}

func treeBytes(dir string) (sum int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
		return nil
	})
	return sum
}

// paasCost runs a command, and measures the whole server with its agent and router.
func (h *host) paasCost(args ...string) (c backupCost) {
	process := fmt.Sprintf("/proc/%d/", h.cmd.Process.Pid)
	if err := os.WriteFile(process+"clear_refs", []byte("5"), 0); err != nil { // resets VmHWM
		h.t.Fatal(err)
	}
	syscall.Sync()
	cpu, _ := h.usage()
	stored, began := treeBytes(h.data+"/backups"), time.Now()
	h.must(h.home, args...)
	c.took = time.Since(began)
	c.cpu, _ = h.usage()
	status := string(fixture.ReadFile(h.t, process+"status"))
	bytesOf := func(field string) (n int64) {
		_, value, _ := strings.Cut(status, field)
		_, _ = fmt.Sscan(value, &n)
		return n << 10
	}
	return backupCost{c.took, c.cpu - cpu, bytesOf("VmHWM:"), bytesOf("RssFile:"), treeBytes(h.data+"/backups") - stored}
}

// resticCost includes the time until the result is on disk, for which paas waits too.
func resticCost(t *testing.T, dir string, args ...string) backupCost {
	cmd := exec.CommandContext(t.Context(), "restic", append([]string{"-q", "-r", dir + "/repo", "--cache-dir", dir + "/cache"}, args...)...)
	cmd.Env = append(os.Environ(), "RESTIC_PASSWORD=secret")
	syscall.Sync()
	stored, began := treeBytes(dir+"/repo"), time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("restic %v: %v\n%s", args, err, out)
	}
	syscall.Sync()
	s := cmd.ProcessState
	return backupCost{time.Since(began), s.UserTime() + s.SystemTime(), s.SysUsage().(*syscall.Rusage).Maxrss << 10, 0,
		treeBytes(dir+"/repo") - stored}
}

// fileSet is the content of a volume, in blocks. Two of three are random like photos, and the others compress to about half.
type fileSet struct {
	name                            string
	blocks, blockBytes, blocksInOne int
}

// write replaces every nth block, and waits until both programs trust the times of the files.
func (s fileSet) write(t *testing.T, dir string, nth int) {
	random, block := rand.NewChaCha8([32]byte{byte(nth)}), make([]byte, s.blockBytes)
	for i := 0; i < s.blocks; i += nth {
		_, _ = random.Read(block)
		if i%3 == 2 {
			copy(block, hex.EncodeToString(block[:len(block)/2]))
		}
		name := fmt.Sprintf("%s/%d/%d", dir, i/s.blocksInOne/200, i/s.blocksInOne)
		made := os.MkdirAll(filepath.Dir(name), 0o755)
		file, opened := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
		_, err := file.WriteAt(block, int64(i%s.blocksInOne*s.blockBytes))
		if err := errors.Join(made, opened, err, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
	<-time.After(2 * time.Second)
}

// volumeDirs returns the directories of the cluster's volumes.
func (h *host) volumeDirs() []string {
	out, _, _ := h.shell(h.home, "docker volume ls --format '{{.Mountpoint}}' --filter label=paas.cluster="+h.cluster())
	return strings.Fields(out)
}

// TestBenchBackupVolumes compares paas with restic. Both store their backups on the same disk.
func TestBenchBackupVolumes(t *testing.T) {
	for _, set := range []fileSet{{"300MB", 300, 1e6, 1}, {"3GB", 1000, 3e6, 1}, {"small-files", 200_000, 1500, 1}, {"one-file", 300, 1e6, 300}} {
		t.Run(set.name, func(t *testing.T) {
			h, restic := newServiceHost(t), t.TempDir()
			app := h.repo("probe")
			h.must(app, "apps", "create", "files")
			h.must(app, "volumes", "create", "data")
			h.must(app, "volumes", "attach", "data", "/data")
			h.push(app)
			dir := h.volumeDirs()[0]
			resticCost(t, restic, "init")
			compare := func(step string, ours, theirs backupCost) { t.Logf("%s\n  paas   %v\n  restic %v", step, ours, theirs) }
			set.write(t, dir, 1)
			compare("first backup", h.paasCost("volumes", "backup", "data", "-a", "files"), resticCost(t, restic, "backup", dir))
			set.write(t, dir, 100)
			compare("after a change of 1%", h.paasCost("volumes", "backup", "data", "-a", "files"), resticCost(t, restic, "backup", dir))
			compare("restore", h.paasCost("volumes", "restore", "data", "restored", "-a", "files"),
				resticCost(t, restic, "restore", "latest", "--target", restic+"/restored"))
			if out, errs, code := h.shell(h.home, "diff -rq "+strings.Join(h.volumeDirs(), " ")); code != 0 {
				t.Errorf("the restored files differ: %.1000s%s", out, errs)
			}
		})
	}
}

// TestBenchBackupPostgres makes the 8 full backups of a week. Each day updates 100 random rows, and adds 5,000.
func TestBenchBackupPostgres(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "databases", "create", "postgres", "db")
	h.must(h.home, "databases", "backup", "db", "--schedule", "off")
	const insert = "insert into notes (body) select (select string_agg(md5(random()::text || n + i), ' ') from generate_series(1, 8) i) " +
		"|| repeat(' and so on', 70) from generate_series(1, %d) n"
	h.sql("db", "create table notes (id serial primary key, views int default 0, body text)")
	for range 10 {
		h.sql("db", fmt.Sprintf(insert, 100_000))
	}
	h.sql("db", "vacuum analyze notes")
	first := h.paasCost("databases", "backup", "db")
	t.Logf("first backup of %s: %v", h.sql("db", "select pg_size_pretty(pg_database_size('app'))"), first)
	week := first.storedBytes
	for day := range 7 {
		h.sql("db", fmt.Sprintf(insert, 5000))
		h.sql("db", "update notes set views = views + 1 where id in (select (random() * 1e6)::int from generate_series(1, 100))")
		cost := h.paasCost("databases", "backup", "db")
		t.Logf("day %d: %v", day+1, cost)
		week += cost.storedBytes
	}
	t.Logf("the week takes %.2f times its first backup", float64(week)/float64(first.storedBytes))
	t.Logf("restore: %v", h.paasCost("databases", "restore", "db", "again"))
	const sums = "select count(*), sum(views), sum(hashtext(body)) from notes"
	if got, want := h.sql("again", sums), h.sql("db", sums); got != want {
		t.Errorf("restored %s, want %s", got, want)
	}
}
