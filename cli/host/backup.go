package host

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/storage"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server"
)

// BackupVerb returns the command "paas backup".
func BackupVerb() *command.Verb {
	return &command.Verb{Name: "backup", Group: command.GroupOperate,
		Summary:  "save the cluster's state, encrypted, and bring it back",
		Examples: []string{"paas backup create state.backup", "paas backup restore state.backup --data /var/lib/paas"},
		Verbs: []*command.Verb{
			{Name: "verify", Summary: "read a whole backup and say what it holds", Args: "FILE|URL", Takes: command.One,
				Run: verifyBackup, Flags: sourceFlags(),
				About: "It needs no server: nothing is changed, and what a restore would read is read. URL is that of a bucket.",
				Examples: []string{"paas backup verify state.backup --passphrase-file pass.txt",
					"paas backup verify https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{Name: "list", Summary: "list the scheduled backups in a bucket", Args: "URL", Takes: command.One,
				Run: listBucket, Flags: append(command.BucketFlags(), passphraseFlag()),
				About:    "It needs no server. The passphrase is the line that paas backup storage key prints.",
				Examples: []string{"paas backup list https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{Name: "create", Summary: "write an encrypted backup of the state", Args: "[FILE]", Takes: command.UpToOne,
				Needs: command.NeedsServer, Run: createBackup, Flags: []cli.Flag{passphraseFlag(),
					&cli.BoolFlag{Name: "with-images",
						Usage: "git repositories and images of current releases, too: apps serve without a push after a restore"}},
				About: "It holds apps, releases, config, certificates and the keys to them, but no data of volumes.\n" +
					"FILE - is stdout. Whoever restores it needs the passphrase.",
				Examples: []string{"paas backup create state.backup --passphrase-file pass.txt",
					"paas backup create all.backup --with-images"}},
			{Name: "restore", Summary: "fill a new server's data directory from a backup", Args: "FILE|URL",
				Takes: command.One, Run: restoreBackup,
				Flags: append(restoreFlags(),
					&cli.StringFlag{Name: "data", Usage: "data `DIR` of the new server; it must be empty"}),
				About: "It runs on the server's host, without a server. Start the server with the same directory then;\n" +
					"it prints a login. It is the same cluster, so stop the original first. From the URL of a bucket\n" +
					"it also restores databases and volumes; paas server --restore URL does both steps.",
				Examples: []string{"paas backup restore state.backup --data /var/lib/paas",
					"paas backup restore https://s3.example.com/backups --key-id AKIAEXAMPLE --data /var/lib/paas"}},
			storage.BackupStorageVerb(),
		}}
}

func createBackup(ctx context.Context, in *command.Invocation) error {
	name := in.Arg(0)
	if name == "" {
		name = "paas-" + time.Now().UTC().Format("20060102-150405") + ".backup"
	}
	if name == "-" && in.Out.OutTTY {
		return cluster.Invalid("file", "a backup is not written to a terminal").WithHint("name a file: paas backup create FILE")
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
func withImages(v *server.Verified) string {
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
func printNotInBackup(in *command.Invocation, v *server.Verified, ask api.MakeBackup) {
	o := in.Out
	switch {
	case !ask.Images:
		o.Notef("  Not in it: images, git repositories, data of volumes, metrics, logs\n")
	case len(v.NeedPush) > 0:
		o.Notef("  Not in it: data of volumes, metrics, logs, and images that no server has\n")
	default:
		o.Notef("  Not in it: data of volumes, metrics, logs\n")
	}
	if len(v.Services) > 0 {
		o.Warnf("the data of these services is not in it: %s; see where their own backups are: paas databases info NAME",
			display.Join(v.Services))
	}
	if len(v.NeedPush) == 0 {
		return
	}
	o.Notef("  After a restore these apps need a push before they serve: %s\n", display.Join(v.NeedPush))
	if !ask.Images {
		o.Notef("  A backup from which they serve at once:\n")
		o.Next("paas backup create --with-images")
	}
}

func verifyBackup(ctx context.Context, in *command.Invocation) error {
	if isBucket(in.Arg(0)) {
		return verifyBucket(ctx, in)
	}
	if err := noBucketFlags(in, "leave it out for a file"); err != nil {
		return err
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	r, err := command.OpenInput(in.Arg(0), in.Stdin)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	h, err := server.VerifyBackup(pass, r)
	if err != nil {
		return err
	}
	return in.Print(h, func(o *display.Output) {
		newest := ""
		if !h.NewestEvent.IsZero() {
			newest = ", newest event of " + h.NewestEvent.Local().Format(time.DateTime)
		}
		o.Done("whole: cluster %s, %s%s, state at index %d, %d bytes%s", h.Cluster, format.Count(h.Apps, "app"),
			newest, h.Index, h.Bytes, withImages(h))
	})
}

func restoreBackup(ctx context.Context, in *command.Invocation) error {
	dir := in.String("data")
	if dir == "" {
		return cluster.Invalid("data", "the data directory is missing").WithHint("name an empty one: --data DIR")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("find %s: %w", dir, err)
	}
	if isBucket(in.Arg(0)) {
		if err = restoreBucket(ctx, in, dir, in.Arg(0)); err == nil && !in.Out.JSON {
			printRestoredHint(in.Out, dir)
		}
		return err
	}
	if err := noBucketFlags(in, "leave it out for a file"); err != nil {
		return err
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	r, err := command.OpenInput(in.Arg(0), in.Stdin)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	v, err := server.RestoreFile(ctx, dir, pass, r)
	if err != nil {
		return err
	}
	return in.Print(struct {
		Data     string            `json:"data"`
		Images   int               `json:"images"`
		NeedPush []cluster.AppName `json:"need_push,omitempty"`
	}{dir, v.Images, v.NeedPush}, func(o *display.Output) {
		o.Done("%s holds the restored state%s", dir, withImages(v))
		printRestoredHint(o, dir)
		if len(v.NeedPush) > 0 {
			o.Notef("The backup holds no images of %s: until its next push each of them says that its image cannot be fetched.\n", display.Join(v.NeedPush))
			o.Notef("Push each one again: git push paas main, or paas deploy -a APP\n")
		}
		o.Notef("It holds no data of volumes: what the hosts have of it is used again.\n")
	})
}

func printRestoredHint(o *display.Output, dir string) {
	o.Next("paas server --data "+display.ShellWord(dir),
		"or on loopback, for yourself: paas up --detach --data "+display.ShellWord(dir))
	o.Notef("The server prints a login for its address when it starts.\n")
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
		return "", cluster.Invalid("passphrase", "the passphrase is missing").Because("there is no terminal to ask on").
			WithHint("give it: --passphrase-file FILE, or set PAAS_BACKUP_PASSPHRASE")
	}
	return in.ReadHidden("Passphrase")
}
