//go:build linux

package host

import (
	"context"
	"os"
	"path/filepath"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/internal/atomicfile"
	"paas/server"
	"paas/server/data/recovery"
)

// bucketSource is ReadRestore for package recovery.
func bucketSource(in *command.Invocation, url string) (recovery.BucketSource, error) {
	r, err := ReadRestore(in, url)
	if err != nil {
		return recovery.BucketSource{}, err
	}
	return sourceOf(r), nil
}

func sourceOf(r *service.Restore) recovery.BucketSource {
	return recovery.BucketSource{Bucket: &cluster.Bucket{URL: r.URL, KeyID: r.KeyID, Region: r.Region, CA: r.CA},
		Secret: r.Secret, Passphrase: r.Passphrase, Backup: r.Backup, Wait: r.Wait, Test: r.Test}
}

func listBucket(ctx context.Context, in *command.Invocation) error {
	from, err := bucketSource(in, in.Arg(0))
	if err != nil {
		return err
	}
	all, err := recovery.ListBucket(ctx, from)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		var rows [][]string
		for _, b := range all {
			rows = append(rows, []string{b.ID, format.LocalTime(b.At), b.Origin()})
		}
		o.Table([]string{"ID", "TIME", "CREATED BY"}, rows)
	})
}

func verifyBucket(ctx context.Context, in *command.Invocation) error {
	from, err := bucketSource(in, in.Arg(0))
	if err != nil {
		return err
	}
	from.ReadData = in.Bool("read-data")
	b, err := recovery.VerifyBucket(ctx, from)
	if err != nil {
		return err
	}
	return in.Print(b, func(o *display.Output) {
		o.Done("verified: backup %s of cluster %s, %s%s", b.Backup.ID, b.Cluster, format.Count(b.Apps, "app"),
			withImages(b.Verified))
		printBucketContents(o, b)
		if len(b.Volumes) > 0 && !from.ReadData {
			o.Notef("To also download and check the data of volumes and databases, add --read-data.\n")
		}
	})
}

// printBucketContents lists the volumes of a backup, and the apps that it cannot restore.
func printBucketContents(o *display.Output, b *recovery.BucketBackup) {
	for _, v := range b.Volumes {
		if v.Until.IsZero() {
			o.Warnf("volume %s of %s has no backup: %s", v.Name, v.App, v.Advice)
		} else {
			o.Printf("  volume %s of %s: data until %s\n", v.Name, v.App, format.Second(v.Second()))
		}
	}
	for _, text := range b.Warnings {
		o.Warnf("%s", text)
	}
	if len(b.LostRepositories) > 0 {
		o.Warnf("the backup lacks the Git repositories of %s; push to each one again", display.Join(b.LostRepositories))
	}
	if len(b.NeedPush) > 0 {
		o.Warnf("the backup has no images for %s; deploy each one again: git push paas main", display.Join(b.NeedPush))
	}
}

// restoreBucket fills dir from the bucket at url.
func restoreBucket(ctx context.Context, in *command.Invocation, dir, url string) error {
	from, err := ReadRestore(in, url)
	if err != nil {
		return err
	}
	in.Out.Notef("Reading the backup from %s …\n", url)
	b, err := fillFromBucket(ctx, dir, from)
	if err != nil {
		return err
	}
	return in.Print(struct {
		Data string `json:"data"`
		*recovery.BucketBackup
	}{dir, b}, func(o *display.Output) { printRestored(o, dir, b, from) })
}

// Restore fills dir from a bucket for "paas install", and reports the result as progress.
func Restore(ctx context.Context, in *command.Invocation, dir string, from *service.Restore) error {
	b, err := fillFromBucket(ctx, dir, from)
	if err == nil && !in.Out.JSON {
		printRestored(in.Out, dir, b, from)
	}
	return err
}

func fillFromBucket(ctx context.Context, dir string, from *service.Restore) (*recovery.BucketBackup, error) {
	b, err := server.RestoreBucket(ctx, dir, sourceOf(from))
	if err != nil {
		return nil, err
	}
	return b, atomicfile.Write(filepath.Join(dir, restoredMark), []byte(from.Mark()), 0o600)
}

func printRestored(o *display.Output, dir string, b *recovery.BucketBackup, from *service.Restore) {
	o.Done("%s restored from backup %s, %s%s", dir, b.Backup.ID, format.Count(b.Apps, "app"), withImages(b.Verified))
	printBucketContents(o, b)
	if from.Test {
		o.Notef("This is a restore test: it writes nothing to the bucket, and its jobs and workers are stopped.\n")
	}
	if len(b.Volumes) > 0 {
		o.Notef("The server waits %s for nodes that still have these volumes, then restores the rest from the "+
			"bucket.\n", from.Wait)
		o.Notef("Follow the progress: paas events --all\n")
	}
}

// restoredMark is the file in a data directory that names the bucket from which it was restored.
const restoredMark = service.RestoredFile

// checkRestore rejects invalid combinations of a server's restore flags before anything starts.
func checkRestore(in *command.Invocation, join *identity.JoinString) error {
	url := in.String("restore")
	switch {
	case url == "":
		return NoRestoreFlags(in)
	case join != nil:
		return cluster.Invalid("backup", "a server cannot both restore a cluster and join one").
			WithHint("omit either --restore or --join")
	}
	_, _, _, err := (&cluster.Bucket{URL: url, KeyID: in.String("key-id")}).Parts()
	return err
}

// restoreAndLock locks a server's data directory. A restore, or the refusal to create a cluster, comes first.
func restoreAndLock(ctx context.Context, in *command.Invocation, dir string) (*command.DataLock, error) {
	if err := checkNoLostCluster(ctx, in, dir); err != nil {
		return nil, err
	}
	was, _ := os.ReadFile(filepath.Join(dir, restoredMark)) // most directories have none
	if url := in.String("restore"); url != "" && string(was) == (service.Restore{URL: url, Test: in.Bool("test")}).Mark() {
		in.Out.Notef("%s is already restored; --restore is no longer needed.\n", dir)
	} else if url != "" {
		if err := restoreBucket(ctx, in, dir, url); err != nil {
			return nil, err
		}
	}
	return command.LockData(dir)
}
