package oneoff

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// CopyVerb returns the command "paas cp".
func CopyVerb() *command.Verb {
	return &command.Verb{Name: "cp", Group: command.GroupChange, Summary: "copy files to or from a running replica",
		Args: "SOURCE TARGET", Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Run: runCopy,
		About: "One of the paths must be in a replica, as in web.1:/path. Directories are copied recursively. If\n" +
			"TARGET is a directory, the copy is placed inside it; otherwise TARGET is the new name. The image\n" +
			"does not need tar.",
		Examples: []string{"paas cp seed.sql web.1:/tmp/", "paas cp web.1:/app/log ./log -a blog"}}
}

// copyPath is the source or target of a copy: a local path, or a path in a replica.
type copyPath struct {
	instance string // "" for a local path
	path     string
}

// remoteRE matches the beginning of a path in a replica.
var remoteRE = cluster.Pattern(`^([a-z][a-z0-9_-]{0,62}(?:\.[0-9]{1,5})?):(.*)$`)

func parseCopyPath(word string) (copyPath, error) {
	m := remoteRE().FindStringSubmatch(word)
	switch {
	case word == "" || strings.ContainsRune(word, 0):
		return copyPath{}, cluster.Invalid("path", "invalid path %q", format.OneLine(word))
	case m == nil:
		return copyPath{path: word}, nil
	case !strings.HasPrefix(m[2], "/"):
		return copyPath{}, cluster.Invalid("path", "%s is not an absolute path", format.OneLine(word)).
			WithHint("paths in a replica start with a slash: " + m[1] + ":/" + format.OneLine(m[2]) +
				"; for a local file with that name: ./" + format.OneLine(word))
	}
	return copyPath{m[1], m[2]}, nil
}

func runCopy(ctx context.Context, in *command.Invocation) error {
	from, err := parseCopyPath(in.Arg(0))
	if err != nil {
		return err
	}
	to, err := parseCopyPath(in.Arg(1))
	if err != nil {
		return err
	}
	if (from.instance == "") == (to.instance == "") {
		return cluster.Invalid("arguments", "nothing was copied").
			Because("one path must be in a replica and the other must be local").
			WithHint("for example: paas cp FILE web.1:/tmp/")
	}
	var done copyResult
	if to.instance != "" {
		done, err = copyIn(ctx, in, from.path, to)
	} else {
		done, err = copyOut(ctx, in, from, to.path)
	}
	if err != nil {
		return err
	}
	return in.Print(done, func(o *display.Output) {
		o.Done("%s, %s → %s", format.Count(done.Files, "file"), display.BytesUsed(float64(done.Bytes)), in.Arg(1))
	})
}

// copyResult is the JSON output of a copy.
type copyResult struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

// copyIn streams a file or directory to a replica.
func copyIn(ctx context.Context, in *command.Invocation, source string, to copyPath) (copyResult, error) {
	if _, err := os.Stat(source); err != nil {
		return copyResult{}, cluster.NotFound("path", "nothing was copied").
			Because("%s: %v", format.OneLine(source), rest.RootCause(err))
	}
	r, w := io.Pipe()
	p := &packer{}
	packed := make(chan error, 1) // sent once
	go func() {
		err := p.pack(ctx, source, w)
		w.CloseWithError(err)
		packed <- err
	}()
	_, err := in.Client.Copy(ctx, mesh.CopyRequest{App: in.App, Instance: to.instance, Path: to.path, In: true},
		&mesh.Bytes{In: r, Out: io.Discard})
	_ = r.CloseWithError(io.ErrClosedPipe) // stops the packer if the upload was rejected
	if bad := <-packed; bad != nil && !errors.Is(bad, io.ErrClosedPipe) {
		return p.copyResult, fmt.Errorf("read %s: %w", source, bad)
	}
	return p.copyResult, err
}

// copyOut copies from a replica to target, whose parent directory must exist.
func copyOut(ctx context.Context, in *command.Invocation, from copyPath, target string) (copyResult, error) {
	if info, err := os.Stat(target); err == nil && info.IsDir() {
		target = filepath.Join(target, path.Base(path.Clean(from.path)))
	} else if _, err := os.Stat(filepath.Dir(filepath.Clean(target))); err != nil || strings.HasSuffix(target, "/") {
		return copyResult{}, cluster.NotFound("path", "nothing was copied").
			Because("directory %s not found", filepath.Dir(target+"x"))
	}
	r, w := io.Pipe()
	u := &unpacker{target: target}
	unpacked := make(chan error, 1) // sent once
	go func() {
		err := u.unpack(r)
		_ = r.CloseWithError(err) // stops the download
		unpacked <- err
	}()
	_, err := in.Client.Copy(ctx, mesh.CopyRequest{App: in.App, Instance: from.instance, Path: from.path},
		&mesh.Bytes{In: strings.NewReader(""), Out: w})
	_ = w.CloseWithError(err)
	if bad := <-unpacked; bad != nil && err == nil {
		return u.copyResult, bad
	}
	return u.copyResult, err
}
