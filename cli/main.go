package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"paas/cli/command"
	"paas/cli/display"
	"paas/server/githost"
	"paas/telemetry/quiet"
)

// Main runs one invocation of the program and returns its exit code. args[0] is
// the name it was called by: git calls it "pre-receive".
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return runProgram(new(command.Program), args, stdin, stdout, stderr)
}

func runProgram(p *command.Program, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	quiet.End()
	if len(args) > 0 && filepath.Base(args[0]) == "pre-receive" {
		return githost.GitHook([]string{"pre-receive"}, stdin, stdout)
	}
	p.Stdin, p.Out, p.Env, p.Root = stdin, display.NewOutput(stdout, stderr, os.Getenv), os.Getenv, verbs()
	p.Version = version
	var words []string
	if len(args) > 1 {
		words = args[1:]
	}
	err := p.Run(context.Background(), words)
	p.Out.Show(err)
	return display.ExitCode(err)
}

// version is set by the build.
var version = "dev"
