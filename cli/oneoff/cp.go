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
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// CopyVerb returns the command "paas cp".
func CopyVerb() *command.Verb {
	return &command.Verb{Name: "cp", Group: command.GroupChange, Summary: "copy files to a running replica, or from it", Args: "SOURCE TARGET", Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Run: runCopy,
		About: "One of the two is a replica's: web.1:/path. Folders are copied whole. A copy goes into TARGET if\n" +
			"that is a folder, else it gets that name. The image needs no tar. What is copied to a replica is gone\n" +
			"with it, unless it lies in a volume, and other replicas do not have it.",
		Examples: []string{"paas cp seed.sql web.1:/tmp/", "paas cp web.1:/app/log ./log -a blog"}}
}

// place is one end of a copy: a path here, or one in a replica.
type place struct {
	instance string // "" is here
	path     string
}

// remoteRE matches the beginning of a path in a replica.
var remoteRE = cluster.Pattern(`^([a-z][a-z0-9_-]{0,62}(?:\.[0-9]{1,5})?):(.*)$`)

func parsePlace(word string) (place, error) {
	m := remoteRE().FindStringSubmatch(word)
	switch {
	case word == "" || strings.ContainsRune(word, 0):
		return place{}, cluster.Invalid("path", "%q is no path", display.OneLine(word))
	case m == nil:
		return place{path: word}, nil
	case !strings.HasPrefix(m[2], "/"):
		return place{}, cluster.Invalid("path", "%s is no whole path", display.OneLine(word)).
			WithHint("in a replica it begins with a slash: " + m[1] + ":/" + display.OneLine(m[2]) + "; a file here that is named so: ./" + display.OneLine(word))
	}
	return place{m[1], m[2]}, nil
}

func runCopy(ctx context.Context, in *command.Invocation) error {
	from, err := parsePlace(in.Arg(0))
	if err != nil {
		return err
	}
	to, err := parsePlace(in.Arg(1))
	if err != nil {
		return err
	}
	if (from.instance == "") == (to.instance == "") {
		return cluster.Invalid("arguments", "nothing was copied").Because("one of the two has to be in a replica, and the other one here").
			WithHint("for example: paas cp FILE web.1:/tmp/")
	}
	var done copied
	if to.instance != "" {
		done, err = copyIn(ctx, in, from.path, to)
	} else {
		done, err = copyOut(ctx, in, from, to.path)
	}
	if err != nil {
		return err
	}
	return in.Print(done, func(o *display.Output) {
		o.Done("%s, %s → %s", display.Counted(done.Files, "file"), display.BytesUsed(float64(done.Bytes)), in.Arg(1))
	})
}

// copied describes a finished copy, with --json.
type copied struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

// copyIn sends a file or folder to a replica while it is read.
func copyIn(ctx context.Context, in *command.Invocation, source string, to place) (copied, error) {
	if _, err := os.Stat(source); err != nil {
		return copied{}, cluster.NotFound("path", "nothing was copied").Because("%s: %v", display.OneLine(source), display.Innermost(err))
	}
	r, w := io.Pipe()
	p := &packer{}
	packed := make(chan error, 1) // sent once
	go func() {
		err := p.pack(ctx, source, w)
		w.CloseWithError(err)
		packed <- err
	}()
	_, err := in.Client.Copy(ctx, mesh.CopyRequest{App: in.App, Instance: to.instance, Path: to.path, In: true}, &mesh.Bytes{In: r, Out: io.Discard})
	_ = r.CloseWithError(io.ErrClosedPipe) // the packer ends, too, if it was refused
	if bad := <-packed; bad != nil && !errors.Is(bad, io.ErrClosedPipe) {
		return p.copied, fmt.Errorf("read %s: %w", source, bad)
	}
	return p.copied, err
}

// copyOut writes what a replica sends. The target's folder has to be there.
func copyOut(ctx context.Context, in *command.Invocation, from place, target string) (copied, error) {
	if info, err := os.Stat(target); err == nil && info.IsDir() {
		target = filepath.Join(target, path.Base(path.Clean(from.path)))
	} else if _, err := os.Stat(filepath.Dir(filepath.Clean(target))); err != nil || strings.HasSuffix(target, "/") {
		return copied{}, cluster.NotFound("path", "nothing was copied").Because("there is no folder %s", filepath.Dir(target+"x"))
	}
	r, w := io.Pipe()
	u := &unpacker{target: target}
	unpacked := make(chan error, 1) // sent once
	go func() {
		err := u.unpack(r)
		_ = r.CloseWithError(err) // the replica is not listened to any longer
		unpacked <- err
	}()
	_, err := in.Client.Copy(ctx, mesh.CopyRequest{App: in.App, Instance: from.instance, Path: from.path}, &mesh.Bytes{In: strings.NewReader(""), Out: w})
	_ = w.CloseWithError(err)
	if bad := <-unpacked; bad != nil && err == nil {
		return u.copied, bad
	}
	return u.copied, err
}
