package host

import (
	"context"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/storage"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/backupfile"
)

// BackupVerb returns the command "paas backup".
func BackupVerb() *command.Verb {
	return &command.Verb{Name: "backup", Group: command.GroupOperate,
		Summary:  "back up and restore the cluster state",
		Examples: []string{"paas backup create state.backup", "paas backup restore state.backup --data /var/lib/paas"},
		Verbs: []*command.Verb{
			{Name: "verify", Summary: "verify a backup and summarize its contents", Args: "FILE|URL", Takes: command.One,
				Run: verifyBackup, Flags: append(sourceFlags(), &cli.BoolFlag{Name: "read-data",
					Usage: "also download the newest backup of each volume and database, and check every byte"}),
				About: "Reads the cluster state, images and repositories, without a server and without changing anything.\n" +
					"With the URL of a bucket, it also fails if the newest backup of a volume or database lacks a file.",
				Examples: []string{"paas backup verify state.backup --passphrase-file pass.txt",
					"paas backup verify https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{Name: "list", Summary: "list the scheduled backups in a bucket", Args: "URL", Takes: command.One,
				Run: listBucket, Flags: append(command.BucketFlags(), passphraseFlag()),
				About:    "Runs without a server. Use the passphrase from paas backup storage key.",
				Examples: []string{"paas backup list https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{Name: "create", Summary: "create an encrypted backup of the cluster state", Args: "[FILE]", Takes: command.UpToOne,
				Needs: command.NeedsServer, Run: createBackup, Flags: []cli.Flag{passphraseFlag(),
					&cli.BoolFlag{Name: "with-images",
						Usage: "include git repositories and current images, so that restored apps run without a push"}},
				About: "The backup contains apps, releases, config, certificates and their keys, but no volume data. Use -\n" +
					"as FILE to write to stdout. You need the passphrase to restore it.",
				Examples: []string{"paas backup create state.backup --passphrase-file pass.txt",
					"paas backup create all.backup --with-images"}},
			{Name: "restore", Summary: "restore a backup into a new data directory", Args: "FILE|URL",
				Takes: command.One, Run: restoreBackup,
				Flags: append(RestoreFlags(),
					&cli.StringFlag{Name: "data", Usage: "`DIR`: data directory of the new server; must be empty"}),
				About: "Run this on the new server's host before you start the server. Then start the server with the same\n" +
					"directory; it prints a login command. The restored cluster has the same identity, so stop the\n" +
					"original first. A restore from a bucket URL includes databases and volumes. paas server --restore\n" +
					"URL restores and starts in one step.",
				Examples: []string{"paas backup restore state.backup --data /var/lib/paas",
					"paas backup restore https://s3.example.com/backups --key-id AKIAEXAMPLE --data /var/lib/paas"}},
			extractVerb(),
			storage.BackupStorageVerb(),
		}}
}

func createBackup(ctx context.Context, in *command.Invocation) error {
	name := in.Arg(0)
	if name == "" {
		name = "paas-" + time.Now().UTC().Format("20060102-150405") + ".backup"
	}
	if name == "-" && in.Out.OutTTY {
		return cluster.Invalid("file", "cannot write a backup to a terminal").WithHint("specify a file: paas backup create FILE")
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	ask := api.MakeBackup{Passphrase: pass, Images: in.Bool("with-images")}
	if name == "-" {
		v, _, err := makeBackup(ctx, in, in.Out.Out, ask)
		if err == nil {
			printNotInBackup(in, v, ask)
		}
		return err
	}
	v, size, err := saveBackup(ctx, in, name, ask)
	if err != nil {
		return err
	}
	if err := in.Print(struct {
		File     string            `json:"file"`
		Bytes    int64             `json:"bytes"`
		Images   int               `json:"images"`
		NeedPush []cluster.AppName `json:"need_push,omitempty"`
	}{name, size, v.Images, v.NeedPush}, func(o *display.Output) {
		o.Done("%s  %d bytes, encrypted%s", name, size, withImages(v))
	}); err != nil {
		return err
	}
	printNotInBackup(in, v, ask)
	return nil
}

// withImages describes a backup's content in addition to the state.
func withImages(v *backupfile.Verified) string {
	if v.Images+v.Repositories == 0 {
		return ""
	}
	text := ", with " + format.Count(v.Images, "image") + " and "
	if v.Repositories == 1 {
		return text + "1 git repository"
	}
	return text + strconv.Itoa(v.Repositories) + " git repositories"
}

// printNotInBackup lists the data that must be restored separately.
func printNotInBackup(in *command.Invocation, v *backupfile.Verified, ask api.MakeBackup) {
	o := in.Out
	switch {
	case !ask.Images:
		o.Notef("  Not included: images, git repositories, volume data, metrics, logs\n")
	case len(v.NeedPush) > 0:
		o.Notef("  Not included: volume data, Git LFS files, metrics, logs, and images that no server has\n")
	default:
		o.Notef("  Not included: volume data, Git LFS files, metrics, logs\n")
	}
	if len(v.Services) > 0 {
		o.Warnf("the data of these databases is not included: %s; to find their backups: paas databases info NAME",
			display.Join(v.Services))
	}
	if len(v.NeedPush) == 0 {
		return
	}
	o.Notef("  After a restore, these apps must be pushed again: %s\n", display.Join(v.NeedPush))
	if !ask.Images {
		o.Notef("  To avoid that, include the images:\n")
		o.Next("paas backup create --with-images")
	}
}

// openBackupFile opens the file that the first argument names, and reads its passphrase.
func openBackupFile(in *command.Invocation) (io.ReadCloser, cluster.Redacted, error) {
	if err := noBucketFlags(in, "omit the flag when using a file"); err != nil {
		return nil, "", err
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return nil, "", err
	}
	r, err := command.OpenInput(in.Arg(0), in.Stdin)
	return r, pass, err
}

func verifyBackup(ctx context.Context, in *command.Invocation) error {
	if isBucket(in.Arg(0)) {
		return verifyBucket(ctx, in)
	}
	r, pass, err := openBackupFile(in)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	h, err := backupfile.Verify(pass, r)
	if err != nil {
		return err
	}
	return in.Print(h, func(o *display.Output) {
		newest := ""
		if !h.NewestEvent.IsZero() {
			newest = ", latest event at " + format.LocalTime(h.NewestEvent)
		}
		o.Done("verified: cluster %s, %s%s, state at index %d, %d bytes%s", h.Cluster, format.Count(h.Apps, "app"),
			newest, h.Index, h.Bytes, withImages(h))
	})
}

// backupPassphrase reads the passphrase from a file, the environment or the terminal. An argument would be visible to
// all users of the host.
func backupPassphrase(in *command.Invocation) (cluster.Redacted, error) {
	pass, err := readPassphrase(in)
	if err != nil {
		return "", err
	}
	return pass, command.CheckText("passphrase", pass)
}

func readPassphrase(in *command.Invocation) (cluster.Redacted, error) {
	switch file := in.String("passphrase-file"); {
	case file != "":
		return in.SecretIn(file)
	case in.Env("PAAS_BACKUP_PASSPHRASE") != "":
		return cluster.Redacted(in.Env("PAAS_BACKUP_PASSPHRASE")), nil
	case !in.MayAsk():
		return "", cluster.Invalid("passphrase", "missing passphrase").Because("cannot prompt without a terminal").
			WithHint("pass --passphrase-file FILE, or set PAAS_BACKUP_PASSPHRASE")
	}
	return in.ReadHidden("Passphrase")
}

func isBucket(source string) bool {
	return strings.HasPrefix(source, "https://") || strings.HasPrefix(source, "http://")
}

// noBucketFlags rejects the flags that apply only to a bucket.
func noBucketFlags(in *command.Invocation, hint string) error {
	for _, name := range []string{"key-id", "secret", "region", "ca", "backup", "wait-for-hosts", "test", "read-data"} {
		if in.IsSet(name) {
			return cluster.Invalid("bucket", "--%s requires a bucket URL", name).WithHint(hint)
		}
	}
	return nil
}
