package storage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/oneoff"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
	"paas/services/dump"
)

func consoleVerb() *command.Verb {
	return &command.Verb{Name: "console", Aliases: []string{"psql", "connect"}, Summary: "open a database shell",
		Args: "NAME [--] [ARG]...", Takes: command.OneOrMore,
		Needs: command.NeedsServer, PassThrough: command.FromSecondArg, OwnSignals: true, Changes: true, Run: onService(openConsole),
		About:    "Runs psql, mysql, mariadb, mongosh or valkey-cli in the database's container, with the rights of apps.",
		Flags:    []cli.Flag{&cli.BoolFlag{Name: "no-tty", Usage: "do not allocate a terminal"}},
		Examples: []string{"paas databases console db", "paas databases psql db -- -c 'select now()'"}}
}

func importServiceVerb() *command.Verb {
	return &command.Verb{Name: "import", Summary: "import a dump into an empty database", Args: "NAME FILE",
		Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: onService(importService),
		About: "FILE is SQL, a dump in pg_dump's custom or tar format, an archive of mongodump, or an RDB file. It may\n" +
			"be gzipped; use - to read stdin. The database must be empty, and a failed import leaves it so. Except in\n" +
			"Postgres, a crash or a failover can leave partial data.\n" +
			"A missing --database is created.",
		Flags:    []cli.Flag{databaseFlag()},
		Examples: []string{"paas databases import db latest.dump", "paas databases import db queue.dump --database app_queue"}}
}

// exec returns the request that runs one of the recipe's scripts in the service's container.
func (s service) exec(script services.Script, args ...string) mesh.ExecRequest {
	return mesh.ExecRequest{App: s.Name, Instance: string(s.Service.Process()),
		Command: s.recipe.Command(*s.Service, script, args...)}
}

func openConsole(ctx context.Context, in *command.Invocation, s service) error {
	if s.mayChangeSettings(in.Args[1:]) {
		defer warnOfLocalChanges(ctx, in, s)
	}
	s.warnIfNotServing(in.Out)
	request := s.exec(services.Console, in.Args[1:]...)
	return oneoff.AttachTerminal(ctx, in, request.Command, func(ctx context.Context, t *command.Terminal) (int, error) {
		if t.TTY && len(in.Args) > 1 && s.Service.Kind == "postgres" {
			// Docker can size the terminal after a quick query has ended, and psql then opens its pager for a single line.
			request = s.exec(services.Console, append([]string{"--pset=pager=off"}, in.Args[1:]...)...)
		}
		request.TTY, request.Rows, request.Cols = t.TTY, t.Rows, t.Cols
		return in.Client.Exec(ctx, request, t)
	})
}

// transferData runs a script with from as its input and to as its output. refusal is the error message if the script
// fails.
func transferData(ctx context.Context, in *command.Invocation, request mesh.ExecRequest, from io.Reader, to io.Writer,
	refusal string) error {
	code, err := in.Client.Exec(ctx, request, &mesh.Bytes{In: from, Out: to, Err: plainWriter{in.Out.Err}})
	if err == nil && code != 0 {
		return cluster.Conflict("dump", "%s", refusal).Because("the database tool exited with code %d", code).
			WithHint("see the output above for details")
	}
	return err
}

// plainWriter removes control characters, because the errors of a database's tools quote the dump.
type plainWriter struct{ w io.Writer }

func (p plainWriter) Write(text []byte) (int, error) {
	_, err := io.WriteString(p.w, format.PlainText(string(text)))
	return len(text), err
}

func importService(ctx context.Context, in *command.Invocation, s service) error {
	refused := cluster.Invalid("file", "%s was not imported", format.OneLine(in.Arg(1))).
		WithHint("specify a dump file, such as one from paas databases export")
	database, err := s.chosenDatabase(in)
	if err != nil {
		return err
	}
	s.warnIfNotServing(in.Out)
	source := in.Stdin
	if in.Arg(1) != "-" {
		f, err := os.Open(in.Arg(1))
		if err != nil {
			return refused.Because("%v", rest.RootCause(err))
		}
		defer f.Close()
		source = f
	}
	leftOut, err := s.load(ctx, in, database, source, refused)
	if err != nil {
		return err
	}
	result := map[string]any{"service": s.Name, "imported": true}
	if len(leftOut) > 0 {
		result["left_out"] = leftOut
	}
	return in.Print(result, func(o *display.Output) {
		o.Done("%s imported into %s", in.Arg(1), s.Name)
		if len(leftOut) > 0 {
			o.Notef("skipped: %s\n", strings.Join(leftOut, ", "))
		}
	})
}

// load imports a dump, and returns the kinds of statements that it has left out.
func (s service) load(ctx context.Context, in *command.Invocation, database string, source io.Reader, refused *cluster.Error) ([]string, error) {
	opened, err := dump.Open(source, s.Service.Kind)
	if err != nil {
		return nil, unreadableDump(refused, err)
	}
	format := "sql"
	if opened.Archive {
		format = "archive"
	}
	return loadDump(ctx, in, s.exec(services.Load, format, database), opened, refused)
}

// loadDump sends a dump to the service. The service loads it only if services.InputEnd follows, so only once all of it
// has passed the checks.
func loadDump(
	ctx context.Context, in *command.Invocation, load mesh.ExecRequest, d *dump.Dump, refused *cluster.Error,
) ([]string, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, w := io.Pipe()
	defer r.Close()
	leftOut := make(chan []string, 1)
	go func() { // not awaited after a failure: it may be reading the standard input
		kinds, err := d.Copy(w)
		leftOut <- kinds
		if err != nil && !errors.Is(err, io.ErrClosedPipe) {
			cancel(unreadableDump(refused, err))
		}
		w.CloseWithError(err)
	}()
	if err := transferData(ctx, in, load,
		io.MultiReader(r, strings.NewReader(services.InputEnd)), plainWriter{in.Out.Err}, refused.Message); err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	_ = r.Close() // never fails
	return <-leftOut, nil
}

func unreadableDump(refused *cluster.Error, err error) error {
	if e, ok := errors.AsType[*dump.Error](err); ok {
		return refused.Because("%s", format.OneLine(e.Reason)).WithHint(e.Hint)
	}
	return refused.Because("%v", rest.RootCause(err))
}
