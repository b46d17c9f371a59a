package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
	"paas/server"
)

func backupVerb() *verb {
	return &verb{name: "backup", group: groupOperate, summary: "save the cluster's state, encrypted, and bring it back",
		examples: []string{"paas backup create state.backup", "paas backup restore state.backup --data /var/lib/paas"},
		verbs: []*verb{
			{name: "verify", summary: "read a whole backup and say what it holds", args: "FILE|URL", takes: one, run: verifyBackup, flags: sourceFlags(),
				about: "It needs no server: nothing is changed, and what a restore would read is read. URL is that of a bucket.",
				examples: []string{"paas backup verify state.backup --passphrase-file pass.txt",
					"paas backup verify https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{name: "list", summary: "list the scheduled backups in a bucket", args: "URL", takes: one, run: listBucket, flags: append(bucketFlags(), passphraseFlag()),
				about:    "It needs no server. The passphrase is the line that paas backup storage key prints.",
				examples: []string{"paas backup list https://s3.example.com/backups --key-id AKIAEXAMPLE --passphrase-file key.txt"}},
			{name: "create", summary: "write an encrypted backup of the state", args: "[FILE]", takes: upToOne, needs: needsServer, run: createBackup, flags: []cli.Flag{passphraseFlag(),
				&cli.BoolFlag{Name: "with-images", Usage: "git repositories and images of current releases, too: apps serve without a push after a restore"}},
				about: "It holds apps, releases, config, certificates and the keys to them, but no data of volumes.\n" +
					"FILE - is stdout. Whoever restores it needs the passphrase.",
				examples: []string{"paas backup create state.backup --passphrase-file pass.txt", "paas backup create all.backup --with-images"}},
			{name: "restore", summary: "fill a new server's data directory from a backup", args: "FILE|URL", takes: one, run: restoreBackup,
				flags: append(restoreFlags(), &cli.StringFlag{Name: "data", Usage: "data `DIR` of the new server; it must be empty"}),
				about: "It runs on the server's host, without a server. Start the server with the same directory then;\n" +
					"it prints a login. It is the same cluster, so stop the original first. From the URL of a bucket\n" +
					"it also restores databases and volumes; paas server --restore URL does both steps.",
				examples: []string{"paas backup restore state.backup --data /var/lib/paas",
					"paas backup restore https://s3.example.com/backups --key-id AKIAEXAMPLE --data /var/lib/paas"}},
			backupStorageVerb(),
		}}
}

func createBackup(ctx context.Context, in *invocation) error {
	name := in.arg(0)
	if name == "" {
		name = "paas-" + time.Now().UTC().Format("20060102-150405") + ".backup"
	}
	if name == "-" && in.out.OutTTY {
		return cluster.Invalid("file", "a backup is not written to a terminal").WithHint("name a file: paas backup create FILE")
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	ask := api.MakeBackup{Passphrase: pass, Images: in.Bool("with-images")}
	if name == "-" {
		v, _, err := makeBackup(ctx, in, in.out.Out, ask)
		if err == nil {
			printNotInBackup(in, v, ask)
		}
		return err
	}
	v, size, err := saveBackup(ctx, in, name, ask)
	if err != nil {
		return err
	}
	if err := in.print(struct {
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

// withImages says what a backup holds beside the state.
func withImages(v *server.Verified) string {
	if v.Images+v.Repositories == 0 {
		return ""
	}
	text := ", with " + display.Counted(v.Images, "image") + " and "
	if v.Repositories == 1 {
		return text + "1 git repository"
	}
	return text + strconv.Itoa(v.Repositories) + " git repositories"
}

// printNotInBackup lists what has to be brought by other ways after a restore.
func printNotInBackup(in *invocation, v *server.Verified, ask api.MakeBackup) {
	o := in.out
	switch {
	case !ask.Images:
		o.Notef("  Not in it: images, git repositories, data of volumes, metrics, logs\n")
	case len(v.NeedPush) > 0:
		o.Notef("  Not in it: data of volumes, metrics, logs, and images that no server has\n")
	default:
		o.Notef("  Not in it: data of volumes, metrics, logs\n")
	}
	if len(v.Services) > 0 {
		o.Warnf("the data of these services is not in it: %s; see where their own backups are: paas services info NAME", display.Join(v.Services))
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

func verifyBackup(ctx context.Context, in *invocation) error {
	if isBucket(in.arg(0)) {
		return verifyBucket(ctx, in)
	}
	if err := noBucketFlags(in, "leave it out for a file"); err != nil {
		return err
	}
	pass, err := backupPassphrase(in)
	if err != nil {
		return err
	}
	r, err := openInput(in.arg(0), in.stdin)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	h, err := server.VerifyBackup(pass, r)
	if err != nil {
		return err
	}
	return in.print(h, func(o *display.Output) {
		newest := ""
		if !h.NewestEvent.IsZero() {
			newest = ", newest event of " + h.NewestEvent.Local().Format(time.DateTime)
		}
		o.Done("whole: cluster %s, %s%s, state at index %d, %d bytes%s", h.Cluster, display.Counted(h.Apps, "app"), newest, h.Index, h.Bytes, withImages(h))
	})
}

func restoreBackup(ctx context.Context, in *invocation) error {
	dir := in.String("data")
	if dir == "" {
		return cluster.Invalid("data", "the data directory is missing").WithHint("name an empty one: --data DIR")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("find %s: %w", dir, err)
	}
	if isBucket(in.arg(0)) {
		if err = restoreBucket(ctx, in, dir, in.arg(0)); err == nil && !in.out.JSON {
			printRestoredHint(in.out, dir)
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
	r, err := openInput(in.arg(0), in.stdin)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	v, err := server.RestoreFile(ctx, dir, pass, r)
	if err != nil {
		return err
	}
	return in.print(struct {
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
	o.Next("paas server --data "+display.ShellWord(dir), "or on loopback, for yourself: paas up --detach --data "+display.ShellWord(dir))
	o.Notef("The server prints a login for its address when it starts.\n")
}

// backupPassphrase comes from a file, the environment or the terminal, never from an
// argument: those are seen by everybody on the host.
func backupPassphrase(in *invocation) (cluster.Redacted, error) {
	pass, err := readPassphrase(in)
	if err != nil {
		return "", err
	}
	return pass, checkText("passphrase", pass)
}

func readPassphrase(in *invocation) (cluster.Redacted, error) {
	switch file := in.String("passphrase-file"); {
	case file != "":
		return in.secretIn(file)
	case in.env("PAAS_BACKUP_PASSPHRASE") != "":
		return cluster.Redacted(in.env("PAAS_BACKUP_PASSPHRASE")), nil
	case !in.mayAsk():
		return "", cluster.Invalid("passphrase", "the passphrase is missing").Because("there is no terminal to ask on").
			WithHint("give it: --passphrase-file FILE, or set PAAS_BACKUP_PASSPHRASE")
	}
	return in.readHidden("Passphrase")
}
