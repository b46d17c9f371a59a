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
	"paas/builder/plain"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
	"paas/server"
)

// saveBackup writes a backup to a file that is complete or absent: it has another name until
// all of it was read back and found good.
func saveBackup(ctx context.Context, in *command.Invocation, name string, ask api.MakeBackup) (*server.Verified, int64, error) {
	taken := cluster.Conflict("file", "%s is there already", name).WithHint("choose another name: paas backup create FILE")
	if _, err := os.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
		return nil, 0, taken
	}
	f, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*") // for its owner only
	if err != nil {
		return nil, 0, cluster.Invalid("file", "%s cannot be written", name).Because("%v", err)
	}
	defer os.Remove(f.Name()) // what a name was given to has two until here
	v, size, err := makeBackup(ctx, in, f, ask)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return nil, 0, err
	}
	err = os.Link(f.Name(), name) // replaces nothing
	if errors.Is(err, fs.ErrExist) {
		return nil, 0, taken
	}
	if err != nil { // some file systems have no second names
		err = os.Rename(f.Name(), name)
	}
	if err != nil {
		return nil, 0, cluster.Invalid("file", "%s cannot be written", name).Because("%v", err)
	}
	return v, size, identity.SyncDir(filepath.Dir(name))
}

// makeBackup writes a backup to w, reads it as it passes, and returns what it holds and how long it is.
func makeBackup(ctx context.Context, in *command.Invocation, w io.Writer, ask api.MakeBackup) (*server.Verified, int64, error) {
	type verdict struct {
		*server.Verified
		err error
	}
	read, copied := io.Pipe()
	judged := make(chan verdict, 1)
	go func() {
		v, err := server.VerifyBackup(ask.Passphrase, read)
		_, _ = io.Copy(io.Discard, read) // or the rest would wait for a reader
		judged <- verdict{v, err}
	}()
	size := &growth{every: time.Second, say: func(text string) { printBackupSize(in.Out, text) }}
	if !in.Out.ErrTTY {
		size.every = 10 * time.Second // each text is a line there
	}
	err := in.Client.Backup(ctx, ask, io.MultiWriter(w, copied, size))
	_ = copied.CloseWithError(err) // never fails; nil is the end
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

// growth counts bytes, and says now and then how many there are.
type growth struct {
	bytes int64
	every time.Duration
	said  time.Time
	spoke bool
	say   func(text string)
}

// Write implements io.Writer.
func (g *growth) Write(p []byte) (int, error) {
	if g.said.IsZero() {
		g.said = time.Now() // a small file is done before it says anything
	}
	g.bytes += int64(len(p))
	if time.Since(g.said) >= g.every {
		g.said, g.spoke = time.Now(), true
		g.say(plain.Bytes(g.bytes) + " so far")
	}
	return len(p), nil
}

func (g *growth) end() {
	if g.spoke {
		g.say("")
	}
}

// printBackupSize replaces the line that it wrote before on a terminal. Elsewhere each text has its line.
func printBackupSize(o *display.Output, text string) {
	switch {
	case o.ErrTTY:
		o.Notef("\r\x1b[K%s", text)
	case text != "":
		o.Notef("  %s\n", text)
	}
}
