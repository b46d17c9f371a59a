package host

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cli/storage"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control/outgoing"
	"paas/server/data/archive"
	"paas/server/data/extract"
)

const notExtracted = "nothing was extracted"

func extractVerb() *command.Verb {
	return &command.Verb{Name: "extract", Summary: "get the files of a volume or database from a bucket", Args: "URL NAME PATH",
		Takes: command.Arity{Min: 3, Max: 3}, Run: extractBackup,
		Flags: append(sourceFlags(), &cli.StringFlag{Name: "to",
			Usage: "`TIME`: use the last data until this local time, such as '2026-12-01 14:30', or 2h for 2 hours ago"}),
		About: "Runs on any machine, without a cluster. NAME is a database, or APP/VOLUME. PATH must not exist. It\n" +
			"becomes a tar for a volume, a dump for MongoDB and Valkey, and a directory for a SQL database. Use -\n" +
			"to write a tar or a dump to stdout.",
		Examples: []string{
			"paas backup extract https://s3.example.com/backups blog/uploads uploads.tar --key-id AKIAEXAMPLE",
			"paas backup extract https://s3.example.com/backups db pgdata --to 1d --key-id AKIAEXAMPLE"}}
}

func extractBackup(ctx context.Context, in *command.Invocation) error {
	to, err := observe.ParseTime("to", in.String("to"), time.Now())
	if err != nil {
		return err
	}
	location, secret, err := in.BucketAt(in.Arg(0))
	if err != nil {
		return err
	}
	key, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	bucket, err := archive.NewBucket(location, secret, outgoing.Guard{Inside: true})
	if err != nil {
		return err
	}
	defer bucket.Close()
	app, volume, _ := strings.Cut(in.Arg(1), "/")
	b, err := extract.Find(ctx, extract.Request{Bucket: bucket, Key: cluster.Redacted(strings.TrimSpace(key.Reveal())),
		State: in.String("backup"), App: cluster.AppName(app), Volume: cluster.VolumeName(volume), To: to})
	if err != nil {
		return err
	}
	for _, text := range b.Warnings {
		in.Out.Warnf("%s", text)
	}
	if err := saveExtracted(ctx, in, b, in.Arg(2)); err != nil || in.Arg(2) == "-" {
		return err
	}
	result := map[string]any{"app": b.Archive.App, "volume": b.Archive.Volume, "until": b.Until, "path": in.Arg(2)}
	return in.Print(result, func(o *display.Output) {
		o.Done("%s extracted to %s, with data until %s", in.Arg(1), in.Arg(2), storage.BackupTime(b.Until))
	})
}

func saveExtracted(ctx context.Context, in *command.Invocation, b *extract.Backup, name string) (err error) {
	read := func(to io.Writer) error {
		err := b.Read(ctx, io.MultiWriter(to, storage.DownloadMeter(in.Out, b.Bytes)))
		if _, local := errors.AsType[*os.PathError](err); err == nil || local || ctx.Err() != nil {
			return err
		}
		return cluster.Errorf(cluster.KindUnavailable, "bucket", notExtracted).Because("%s", format.OneLine(err.Error())).
			WithHint("try again; if the backup is damaged, choose an earlier one with --to")
	}
	switch refused := cluster.Invalid("file", notExtracted); {
	case name == "-" && b.HasLog():
		return refused.Because("a SQL database has several files").WithHint("name a new directory instead of -")
	case name == "-" && in.Out.OutTTY:
		return refused.Because("stdout is a terminal").WithHint("name a file, or use a pipe")
	case name == "-":
		in.Out.Notef("The data is from %s.\n", storage.BackupTime(b.Until))
		return read(in.Out.Out)
	case b.HasLog():
		return unpackNewDirectory(name, read)
	}
	_, err = storage.SaveNewFile(name, read)
	return err
}

// unpackNewDirectory creates a directory when all of its files are complete.
func unpackNewDirectory(name string, read func(io.Writer) error) error {
	if err := command.ValidatePath("file", name); err != nil {
		return err
	}
	unsaved := cluster.Invalid("file", "cannot save the files to %s", format.OneLine(name)).WithHint("choose another directory")
	if _, err := os.Lstat(name); err == nil {
		return unsaved.Because("it already exists")
	}
	temporary, err := os.MkdirTemp(filepath.Dir(filepath.Clean(name)), ".paas-extract-")
	if err != nil {
		return unsaved.Because("%v", rest.RootCause(err))
	}
	defer os.RemoveAll(temporary)
	content, to := io.Pipe()
	defer content.Close()
	go func() { to.CloseWithError(read(to)) }()
	if err = extract.Unpack(temporary, content); err == nil {
		err = os.Rename(temporary, name)
	}
	if _, explained := errors.AsType[*cluster.Error](err); err == nil || explained || errors.Is(err, context.Canceled) {
		return err
	}
	return unsaved.Because("%s", format.OneLine(err.Error()))
}
