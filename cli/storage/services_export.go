package storage

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
	"paas/services"
	"paas/services/dump"
)

const formatSQL = "sql"

func exportServiceVerb() *command.Verb {
	return &command.Verb{Name: "export", Summary: "export a database dump to a new file", Args: "NAME FILE",
		Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Run: onService(exportService),
		About: "The database keeps running, and except for MongoDB the dump is a consistent snapshot. FILE is created\n" +
			"only when the dump is complete. It has one database; if there are others, the command names them.",
		Flags: []cli.Flag{databaseFlag(),
			&cli.StringFlag{Name: "format", Usage: "`FORMAT`: sql for plain SQL; Postgres writes custom by default"}},
		Examples: []string{"paas databases export db db.dump", "paas databases export db db.sql --format sql",
			"paas databases export db queue.dump --database app_queue"}}
}

// formats returns the formats of the service's dumps, with the default first.
func (s service) formats() []string {
	switch s.Service.Kind {
	case "postgres":
		return []string{"custom", formatSQL}
	case "mongodb":
		return []string{"archive"}
	case "valkey":
		return []string{"rdb"}
	}
	return []string{formatSQL}
}

func (s service) chosenFormat(in *command.Invocation) (string, error) {
	if !in.IsSet("format") {
		return s.formats()[0], nil
	}
	if !slices.Contains(s.formats(), in.String("format")) {
		return "", cluster.Invalid("flag", "%s has no format %.40q", s.Service.Kind, in.String("format")).
			WithHint("use: --format " + strings.Join(s.formats(), ", or --format "))
	}
	return in.String("format"), nil
}

// writeDump writes a dump in one of s.formats to w. refusal is the error's message if the dump is incomplete.
func (s service) writeDump(ctx context.Context, in *command.Invocation, database, kind string, w io.Writer, refusal string) error {
	if kind != formatSQL || !s.recipe.Has(services.DumpSQL) {
		return transferData(ctx, in, s.exec(services.Dump, database), strings.NewReader(""), w, refusal)
	}
	return s.writePortableSQL(ctx, in, database, w, refusal)
}

// writePortableSQL writes the SQL of a dump without what an older client, or a user who is no superuser, cannot load.
func (s service) writePortableSQL(ctx context.Context, in *command.Invocation, database string, w io.Writer, refusal string) error {
	script := services.Dump
	if s.recipe.Has(services.DumpSQL) {
		script = services.DumpSQL
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, pipe := io.Pipe()
	transferred := make(chan error, 1)
	go func() {
		err := transferData(ctx, in, s.exec(script, database), strings.NewReader(""), pipe, refusal)
		transferred <- err
		pipe.CloseWithError(err)
	}()
	var leftOut []string
	opened, err := dump.Open(r, s.Service.Kind)
	if err == nil {
		leftOut, err = opened.Copy(w)
	}
	select {
	case failure := <-transferred:
		if failure != nil { // it explains a dump that ends early
			return failure
		}
	default: // the filter has failed first
		cancel()
		r.CloseWithError(err)
		<-transferred
	}
	if err != nil {
		return unreadableDump(cluster.Conflict("dump", "%s", refusal), err)
	}
	if leftOut = slices.DeleteFunc(leftOut, dump.IsRoutine); len(leftOut) > 0 {
		in.Out.Notef("skipped: %s\n", strings.Join(leftOut, ", "))
	}
	return nil
}

func exportService(ctx context.Context, in *command.Invocation, s service) error {
	database, err := s.chosenDatabase(in)
	if err != nil {
		return err
	}
	kind, err := s.chosenFormat(in)
	if err != nil {
		return err
	}
	for _, text := range s.Warnings {
		in.Out.Warnf("%s", text)
	}
	name := in.Arg(1)
	if name == "-" {
		return s.writeDump(ctx, in, database, kind, in.Out.Out, "the dump is incomplete")
	}
	size, err := saveDump(name, func(w io.Writer, refusal string) error { return s.writeDump(ctx, in, database, kind, w, refusal) })
	if err != nil {
		return err
	}
	return in.Print(map[string]any{"service": s.Name, "file": name, "bytes": size, "format": kind}, func(o *display.Output) {
		o.Done("%s exported to %s (%s)", s.Name, name, format.Bytes(size))
		if strings.EqualFold(filepath.Ext(name), ".sql") && kind == "custom" {
			o.Warnf("despite its name, the file has the custom format of pg_dump; for plain SQL, add: --format sql")
		}
		o.Notef("  %s\n", s.loadAdvice(kind, name))
	})
}

// saveDump creates a file with the output of write, and returns its size.
func saveDump(name string, write func(w io.Writer, refusal string) error) (int64, error) {
	if err := command.ValidatePath("file", name); err != nil {
		return 0, err
	}
	unsaved := cluster.Invalid("file", "cannot save the dump to %s", format.OneLine(name)).WithHint("choose another file")
	if _, err := os.Lstat(name); err == nil {
		return 0, unsaved.Because("the file already exists")
	}
	f, err := atomicfile.Create(filepath.Dir(name))
	if err != nil {
		return 0, unsaved.Because("%v", rest.RootCause(err))
	}
	defer f.Discard()
	if err := write(f, unsaved.Message); err != nil {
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

// loadAdvice says how to load a dump into a new database on the user's machine.
func (s service) loadAdvice(kind, path string) string {
	file, local := display.ShellWord(path), strings.ReplaceAll(string(s.Name), "-", "_")+"_copy"
	const start = "Load it on this machine: "
	switch {
	case kind == "custom":
		return start + "createdb " + local + " && pg_restore --no-owner --no-privileges -d " + local + " " + file +
			"\n  That needs pg_restore " + s.Service.Version + " or newer. With an older client: paas databases pull " + string(s.Name) + " " + local
	case s.Service.Kind == "postgres":
		return start + "createdb " + local + " && psql -q -1 -v ON_ERROR_STOP=1 -d " + local + " -f " + file
	case kind == formatSQL:
		client := s.Service.Kind
		return start + client + " -e 'create database " + local + "' && " + client + " " + local + " < " + file
	case kind == "archive":
		return start + "mongorestore --nsFrom '$db$.$name$' --nsTo '" + local + ".$name$' --archive=" + file
	}
	return "Serve it on this machine, with Valkey " + s.Service.Version + " or newer: valkey-server --bind 127.0.0.1 --dir " +
		display.ShellWord(filepath.Dir(path)) + " --dbfilename " + display.ShellWord(filepath.Base(path))
}
