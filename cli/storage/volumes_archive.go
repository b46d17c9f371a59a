package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
)

func volumeArchiveVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "import", Summary: "replace a volume's files with those of a tar", Args: "NAME FILE",
			Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: importVolume,
			About: "FILE is a tar, optionally gzipped. Use - to read stdin. The app keeps running during the upload,\n" +
				"and then restarts with the new files. The old data is kept in another volume, and a failed import\n" +
				"changes nothing.",
			Flags:    append(command.TaskFlags(), command.YesFlag()),
			Examples: []string{"paas volumes import data uploads.tar.gz", "tar -C uploads -c . | paas volumes import data -"}},
		{Name: "export", Summary: "export a volume's files to a new tar", Args: "NAME [FILE]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsApp, Run: exportVolume,
			About: "The tar is a crash-consistent snapshot, taken while the app keeps running. FILE defaults to\n" +
				"NAME.tar, and is created only when it is complete. Use - to write to stdout.",
			Flags: []cli.Flag{&cli.StringFlag{Name: "backup",
				Usage: "`TIME`: export the last backup before this time instead, such as 2h for 2 hours ago, or latest"}},
			Examples: []string{"paas volumes export data", "paas volumes export data old.tar --backup 1d", "paas volumes export data - | gzip >data.tar.gz"}},
	}
}

func importVolume(ctx context.Context, in *command.Invocation) error {
	archive, err := in.OpenInput(in.Arg(1), "nothing was imported")
	if err != nil {
		return err
	}
	defer archive.Close()
	if in.MayAsk() && in.Arg(1) != "-" { // scripts need no --yes, because the old files are kept
		question := fmt.Sprintf("Replace the files of volume %s, and restart %s? The old files are kept.", format.OneLine(in.Arg(0)), in.App)
		if err := in.Confirm(ctx, question); err != nil {
			return err
		}
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		err := in.Client.ImportVolume(ctx, in.App, cluster.VolumeName(in.Arg(0)), archive, report)
		if e, ok := errors.AsType[*cluster.Error](err); ok && e.Code == "broken" {
			err = e.WithHint("the volume has either its old files or all of the new ones; see which: paas events -a " + string(in.App))
		}
		return nil, err
	})
}

func exportVolume(ctx context.Context, in *command.Invocation) error {
	volume := cluster.VolumeName(in.Arg(0))
	if err := volume.Validate(); err != nil {
		return err
	}
	name := string(volume) + ".tar"
	if len(in.Args) > 1 {
		name = in.Arg(1)
	}
	source, err := exportSource(ctx, in, volume)
	if err != nil {
		return err
	}
	download := func(to io.Writer) error {
		err := source(io.MultiWriter(to, DownloadMeter(in.Out, 0)))
		if e, ok := errors.AsType[*cluster.Error](err); ok && e.Code == "broken" {
			return cluster.Errorf(e.Kind, e.Code, "the export of volume %s is incomplete", volume).
				Because("the server ended the download early, or the connection was lost").
				WithHint("try again; if the app writes a lot, stop it first: paas ps stop -a " + string(in.App))
		}
		return err
	}
	if name == "-" {
		if in.Out.OutTTY {
			return cluster.Invalid("file", "nothing was exported").Because("stdout is a terminal").WithHint("name a file, or use a pipe")
		}
		return download(in.Out.Out)
	}
	size, err := SaveNewFile(name, download)
	if err != nil {
		return err
	}
	return in.Print(map[string]any{"app": in.App, "volume": volume, "file": name, "bytes": size}, func(o *display.Output) {
		o.Done("volume %s exported to %s (%s)", volume, name, format.Bytes(size))
	})
}

// exportSource returns the function that writes the volume, or the backup that --backup selects.
func exportSource(ctx context.Context, in *command.Invocation, volume cluster.VolumeName) (_ func(io.Writer) error, err error) {
	if !in.IsSet("backup") {
		return func(to io.Writer) error { return in.Client.DownloadVolume(ctx, in.App, volume, to) }, nil
	}
	var backup api.DownloadBackup
	if in.String("backup") != "latest" {
		backup.To, err = observe.ParseTime("backup", in.String("backup"), time.Now())
	}
	return func(to io.Writer) error { return in.Client.DownloadBackup(ctx, in.App, volume, backup, to) }, err
}

// SaveNewFile creates a file when write has succeeded, and returns its size.
func SaveNewFile(name string, write func(io.Writer) error) (int64, error) {
	if err := command.ValidatePath("file", name); err != nil {
		return 0, err
	}
	unsaved := cluster.Invalid("file", "cannot save the archive to %s", format.OneLine(name)).WithHint("choose another file")
	if _, err := os.Lstat(name); err == nil {
		return 0, unsaved.Because("the file already exists")
	}
	f, err := atomicfile.Create(filepath.Dir(name))
	if err != nil {
		return 0, unsaved.Because("%v", rest.RootCause(err))
	}
	defer f.Discard()
	err = write(f)
	if _, local := errors.AsType[*os.PathError](err); local {
		return 0, unsaved.Because("%v", rest.RootCause(err))
	} else if err != nil {
		return 0, err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err == nil {
		err = f.Commit(name)
	}
	if err != nil {
		return 0, unsaved.Because("%v", rest.RootCause(err))
	}
	return size, nil
}

// DownloadMeter returns a Meter that prints its progress every 5 seconds. A total of 0 means that it is unknown.
func DownloadMeter(out *display.Output, totalBytes int64) *api.Meter {
	printed := time.Now()
	return api.NewMeter(totalBytes, func(p api.Progress) {
		if time.Since(printed) >= 5*time.Second && !out.Quiet {
			printed = time.Now()
			fmt.Fprintf(out.Err, "received %s\n", p.Text)
		}
	})
}
