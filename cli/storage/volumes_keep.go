package storage

import (
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func volumeKeepVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "keep", Summary: "move a database file or uploads into a volume", Args: "[PATH]...",
			Takes: command.ZeroOrMore, Needs: command.NeedsApp, Changes: true, Run: keepFiles,
			About: "Stops the replica, moves the files with their contents into a volume, and starts a replica in which each\n" +
				"PATH leads there. Without PATH, it keeps what paas volumes unsaved lists. A PATH that does not exist yet\n" +
				"becomes a directory unless its name has an extension.",
			Flags: command.WaitFlags(&cli.StringFlag{Name: "process", Usage: "`TYPE`: process type that has the files; defaults to web"},
				&cli.StringFlag{Name: "from", Usage: "`COPY`: take the files from the saved copy of a removed replica"}),
			Examples: []string{"paas volumes keep", "paas volumes keep /app/db.sqlite3 /app/media", "paas volumes keep --from 3f9a1c2e77b0"}},
		{Name: "unsaved", Summary: "list data files that are in no volume", Needs: command.NeedsApp, Run: listUnsaved,
			About:    "Lists the databases and uploads that the next deployment deletes, and the saved copies of removed replicas.",
			Examples: []string{"paas volumes unsaved"}},
	}
}

func keepFiles(ctx context.Context, in *command.Invocation) error {
	request := api.KeepFiles{Process: cluster.ProcessType(in.String("process")), From: in.String("from")}
	if err := request.Process.Validate(); err != nil && in.IsSet("process") {
		return err
	}
	if in.IsSet("from") && request.From == "" { // an empty variable in a script must not select the running replica
		return cluster.Invalid("saved_copy", "--from needs the ID of a saved copy").WithFix("list them", "paas volumes unsaved -a %s", in.App)
	}
	for _, p := range in.Args {
		if len(p) > 1 {
			p = strings.TrimSuffix(p, "/")
		}
		request.Paths = append(request.Paths, p)
	}
	kept, err := in.Client.KeepFiles(ctx, in.App, request)
	if err != nil {
		return err
	}
	if !in.Bool("detach") {
		if err := apps.AwaitSettled(ctx, in, []cluster.ProcessType{kept.Process}); err != nil {
			return err
		}
	}
	if in.JSONStream() {
		return nil
	}
	if request.From == "" {
		warnOfEarlierCopy(ctx, in, kept.Paths)
	}
	return in.Print(kept, func(o *display.Output) {
		o.Done("volume %s keeps %s", kept.Volume, strings.Join(kept.Paths, ", "))
		o.Notef("  %s is now limited to one replica; each deployment stops the old one before it starts the new one\n", kept.Process)
	})
}

// warnOfEarlierCopy tells a user who has kept the files of a new replica that the data may be in the copy of an old one.
func warnOfEarlierCopy(ctx context.Context, in *command.Invocation, paths []string) {
	found, err := in.Client.UnsavedFiles(ctx, in.App, true)
	if err != nil { // the files are kept either way
		return
	}
	for _, c := range found.Copies {
		if i := slices.IndexFunc(c.Files, func(f cluster.DataFile) bool { return slices.Contains(paths, f.Path) }); i >= 0 {
			in.Out.Warnf("the volume lacks what earlier replicas wrote to %s; to see their saved copies: paas volumes unsaved -a %s",
				format.OneLine(c.Files[i].Path), in.App)
			return
		}
	}
}

func listUnsaved(ctx context.Context, in *command.Invocation) error {
	found, err := in.Client.UnsavedFiles(ctx, in.App, true)
	if err != nil {
		return err
	}
	return in.Print(found, func(o *display.Output) {
		for _, text := range found.Unchecked {
			o.Warnf("%s", text)
		}
		var rows [][]string
		add := func(replica, copy, saved string, files []cluster.DataFile) {
			for _, f := range files {
				rows = append(rows, []string{replica, f.Path, api.DescribeKind(f), format.Bytes(f.Bytes), copy, saved})
			}
		}
		for _, r := range found.Replicas {
			add(r.Instance, "-", "-", r.Files)
		}
		var next []string
		for _, fix := range found.Warnings() {
			next = append(next, fix.Command)
		}
		for _, c := range found.Copies {
			add(c.Instance, c.ID, format.LocalTime(c.SavedAt), c.Files)
			add(c.Instance, "lost", format.LocalTime(c.SavedAt), c.Omitted)
		}
		if len(found.Copies) > 0 {
			newest := slices.MaxFunc(found.Copies, func(a, b api.SavedCopyInfo) int { return a.SavedAt.Compare(b.SavedAt) })
			next = append(next, "paas volumes keep --from "+newest.ID+" -a "+string(in.App))
		}
		if len(rows) == 0 {
			o.Notef("No data files outside of volumes.\n")
			return
		}
		o.Table([]string{"REPLICA", "PATH", "KIND", "SIZE", "COPY", "SAVED"}, rows)
		o.Next(next...)
	})
}
