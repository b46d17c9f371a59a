package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
	"paas/server/data/backupfile"
)

// saveBackup writes a backup file atomically: the file has a temporary name until it has been verified.
func saveBackup(ctx context.Context, in *command.Invocation, name string, ask api.MakeBackup) (*backupfile.Verified, int64, error) {
	taken := cluster.Conflict("file", "%s already exists", name).WithHint("choose another name: paas backup create FILE")
	if _, err := os.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
		return nil, 0, taken
	}
	f, err := atomicfile.Create(filepath.Dir(name))
	if err != nil {
		return nil, 0, cluster.Invalid("file", "cannot write %s", name).Because("%v", err)
	}
	defer f.Discard()
	v, size, err := makeBackup(ctx, in, f, ask)
	if err != nil {
		return nil, 0, err
	}
	err = f.CommitNew(name)
	if errors.Is(err, fs.ErrExist) {
		return nil, 0, taken
	}
	if err != nil {
		return nil, 0, cluster.Invalid("file", "cannot write %s", name).Because("%v", err)
	}
	return v, size, nil
}

// makeBackup writes a backup to w and verifies it on the way. It returns a summary and the size in bytes.
func makeBackup(ctx context.Context, in *command.Invocation, w io.Writer, ask api.MakeBackup) (*backupfile.Verified, int64, error) {
	type verdict struct {
		*backupfile.Verified
		err error
	}
	read, copied := io.Pipe()
	judged := make(chan verdict, 1)
	go func() {
		v, err := backupfile.Verify(ask.Passphrase, read)
		_, _ = io.Copy(io.Discard, read) // drain the pipe so that the writer does not block
		judged <- verdict{v, err}
	}()
	size := &sizeReporter{interval: time.Second, report: func(text string) { printBackupSize(in.Out, text) }}
	if !in.Out.ErrTTY {
		size.interval = 10 * time.Second // every report adds a line there
	}
	err := in.Client.Backup(ctx, ask, io.MultiWriter(w, copied, size))
	_ = copied.CloseWithError(err) // never fails; nil means EOF
	end := <-judged
	size.end()
	if err != nil {
		return nil, 0, err
	}
	if end.err != nil {
		return nil, 0, fmt.Errorf("read the backup back: %w", end.err)
	}
	return end.Verified, size.bytes, nil
}

// sizeReporter counts the bytes written to it and reports the total periodically.
type sizeReporter struct {
	bytes      int64
	interval   time.Duration
	lastReport time.Time
	reported   bool
	report     func(text string)
}

func (g *sizeReporter) Write(p []byte) (int, error) {
	if g.lastReport.IsZero() {
		g.lastReport = time.Now() // small backups finish before the first report
	}
	g.bytes += int64(len(p))
	if time.Since(g.lastReport) >= g.interval {
		g.lastReport, g.reported = time.Now(), true
		g.report(format.Bytes(g.bytes) + " so far")
	}
	return len(p), nil
}

func (g *sizeReporter) end() {
	if g.reported {
		g.report("")
	}
}

// printBackupSize overwrites the previous report on a terminal, and prints one line per report elsewhere.
func printBackupSize(o *display.Output, text string) {
	switch {
	case o.ErrTTY:
		o.Notef("\r\x1b[K%s", text)
	case text != "":
		o.Notef("  %s\n", text)
	}
}
