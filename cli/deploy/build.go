package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/builder/source"
	"paas/cli/command"
	"paas/cluster"
)

// BuildVerb returns the command "paas build".
func BuildVerb() *command.Verb {
	return &command.Verb{Name: "build", Group: command.GroupStart,
		Summary: "show or save the generated Dockerfile", Args: "[DIR]", Takes: command.UpToOne,
		About: "paas generates a Dockerfile for a directory that has none. --explain prints it and explains how it\n" +
			"was chosen. --write saves it as DIR/Dockerfile for you to edit. Neither runs a build.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "explain", Usage: "print the Dockerfile and how it was chosen"},
			&cli.BoolFlag{Name: "write", Usage: "save the Dockerfile in the directory"},
		},
		Examples: []string{"paas build --explain", "paas build --write ./api"}, Run: explainBuild}
}

func explainBuild(ctx context.Context, in *command.Invocation) error {
	if in.Bool("explain") == in.Bool("write") {
		return cluster.Invalid("arguments", "paas build needs either --explain or --write").
			WithHint("show the Dockerfile: paas build --explain\nbuild and deploy: paas deploy\nlist builds: paas builds")
	}
	dir := cmp.Or(in.Arg(0), ".")
	if err := checkDir(dir, dir); err != nil {
		return err
	}
	source, err := os.MkdirTemp("", "paas-build-")
	if err != nil {
		return fmt.Errorf("inspect the directory: %w", err)
	}
	defer os.RemoveAll(source)
	if err := copySource(ctx, dir, source); err != nil {
		return err
	}
	e, err := explain(os.DirFS(source))
	if err != nil {
		return err
	}
	for _, note := range e.notes {
		in.Out.Notef("%s\n", note)
	}
	if in.Bool("explain") {
		in.Out.Printf("%s", e.dockerfile)
		return nil
	}
	if e.dockerfile == "" {
		return cluster.Conflict("dockerfile", "no Dockerfile was written").Because("%s", e.notes[0])
	}
	return saveDockerfile(in, filepath.Join(dir, filepath.FromSlash(e.folder), "Dockerfile"), e.dockerfile)
}

// copySource copies the files that a deploy of dir would send, so that ignored files do not affect detection.
func copySource(ctx context.Context, dir, to string) error {
	r, w := io.Pipe()
	archived := make(chan error, 1) // sent once
	go func() {
		err := source.Archive(ctx, dir, w)
		w.CloseWithError(err)
		archived <- err
	}()
	err := source.Unpack(ctx, r, to, source.Limits{})
	_ = r.Close() // stops the archiver if unpacking failed
	if bad := <-archived; bad != nil && !errors.Is(bad, io.ErrClosedPipe) {
		return bad
	}
	return err
}

// explanation describes how a source tree is built.
type explanation struct {
	notes      []string
	folder     string // the app's directory in the tree
	dockerfile string // "" if none is written
}

func explain(tree fs.FS) (*explanation, error) {
	folder, err := detect.Folder(tree, "")
	if err != nil {
		return nil, err
	}
	if tree, err = fs.Sub(tree, folder); err != nil {
		return nil, fmt.Errorf("inspect directory %s: %w", folder, err)
	}
	settings, err := detect.Read(tree)
	if err != nil {
		return nil, err
	}
	found, rival, err := recipe.Choose(tree, settings, "app")
	if err != nil {
		return nil, err
	}
	e := &explanation{notes: []string{found.Headline()}, folder: folder}
	if rival != "" {
		e.notes = append(e.notes, rival)
	}
	switch found.Method {
	case detect.MethodDockerfile, detect.MethodImage, detect.MethodStatic, detect.MethodBuildpacks:
		return e, nil
	}
	r, err := recipe.For(tree, settings, "app", found.Method)
	if err != nil {
		return nil, err
	}
	e.notes = append(append(e.notes, r.Notes...), r.Warnings...)
	if ended := r.Release.Ended(time.Now()); ended != "" {
		e.notes = append(e.notes, ended)
	}
	e.dockerfile = r.Dockerfile(recipe.Options{Base: r.Bases[0], Config: true})
	return e, nil
}

// saveDockerfile writes a new file. It never overwrites.
func saveDockerfile(in *command.Invocation, path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return cluster.Conflict("dockerfile", "%s was not written", path).Because("the file already exists")
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	_, err = io.WriteString(f, text)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	in.Out.Done("%s written; the next build will use it", path)
	in.Out.Next("git add " + path)
	return nil
}
