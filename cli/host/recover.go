//go:build linux

package host

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server"
)

func recoverCluster(ctx context.Context, in *command.Invocation) error {
	if in.String("data") == "" {
		return cluster.Invalid("data", "no data directory specified").WithHint("specify that of a surviving server: --data DIR")
	}
	dir, err := filepath.Abs(in.String("data"))
	if err != nil {
		return fmt.Errorf("find %s: %w", in.String("data"), err)
	}
	if !command.IsDataDir(dir) {
		return cluster.NotFound("data", "%s contains no server state", format.OneLine(dir)).
			WithHint("specify the data directory of a surviving server: --data DIR")
	}
	lock, err := command.LockData(dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	if !in.Bool("force") {
		if err := server.CheckLost(ctx, dir); err != nil {
			return err
		}
	}
	if err := in.Confirm(ctx, "The server in "+format.OneLine(dir)+
		" will become the only server, and all others will be removed. Continue?"); err != nil {
		return err
	}
	others, err := server.Recover(dir, slog.New(slog.NewTextHandler(in.Out.Err, &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		return err
	}
	return in.Print(struct {
		Data    string           `json:"data"`
		Removed []cluster.Member `json:"removed"`
	}{dir, others}, func(o *display.Output) {
		for _, m := range others {
			o.Notef("  %s (%s) will be removed when this server starts\n", m.Name, m.Address)
		}
		o.Done("%s is now the only server of its cluster", dir)
		o.Next("paas server --data "+display.ShellWord(dir)+" …, with the same flags as before",
			"then add new servers: paas join create --role server")
	})
}

func restoreBackup(ctx context.Context, in *command.Invocation) error {
	dir := in.String("data")
	if dir == "" {
		return cluster.Invalid("data", "no data directory specified").WithHint("specify an empty directory: --data DIR")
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
	r, pass, err := openBackupFile(in)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	v, err := server.Restore(ctx, dir, pass, r)
	if err != nil {
		return err
	}
	return in.Print(struct {
		Data     string            `json:"data"`
		Images   int               `json:"images"`
		NeedPush []cluster.AppName `json:"need_push,omitempty"`
	}{dir, v.Images, v.NeedPush}, func(o *display.Output) {
		o.Done("state restored to %s%s", dir, withImages(v))
		printRestoredHint(o, dir)
		if len(v.NeedPush) > 0 {
			o.Notef("The backup has no images for %s. These apps cannot start until they are deployed again.\n",
				display.Join(v.NeedPush))
			o.Notef("Deploy each one: git push paas main, or paas deploy -a APP\n")
		}
		o.Notef("The backup has no volume data; existing data on the nodes is reused.\n")
		o.Notef("Earlier backups of databases and volumes are available only if they are in a bucket.\n")
	})
}

func printRestoredHint(o *display.Output, dir string) {
	o.Next("paas server --data "+display.ShellWord(dir),
		"or as a local cluster: paas up --detach --data "+display.ShellWord(dir))
	o.Notef("The server prints a login command when it starts.\n")
}
