//go:build !linux

package host

import (
	"context"
	"io"
	"runtime"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// The client for macOS and Windows has no server, agent or builder.

func up(_ context.Context, in *command.Invocation) error             { return linuxOnly(in) }
func down(_ context.Context, in *command.Invocation) error           { return linuxOnly(in) }
func runServer(_ context.Context, in *command.Invocation) error      { return linuxOnly(in) }
func runAgent(_ context.Context, in *command.Invocation) error       { return linuxOnly(in) }
func recoverCluster(_ context.Context, in *command.Invocation) error { return linuxOnly(in) }
func restoreBackup(_ context.Context, in *command.Invocation) error  { return linuxOnly(in) }
func listBucket(_ context.Context, in *command.Invocation) error     { return linuxOnly(in) }
func verifyBucket(_ context.Context, in *command.Invocation) error   { return linuxOnly(in) }

func offerDirectory(_ context.Context, in *command.Invocation) error    { return linuxOnly(in) }
func withdrawDirectory(_ context.Context, in *command.Invocation) error { return linuxOnly(in) }

func linuxOnly(in *command.Invocation) error {
	return cluster.Invalid("command", "paas %s runs only on a Linux host", in.Verb.Path()).
		Because("this is the client for %s", runtime.GOOS).
		WithHint("run it on a node, or set one up from here: paas install USER@HOST")
}

// InternalVerbs returns nothing, because the client starts no helper processes.
func InternalVerbs() []*command.Verb { return nil }

// RunGitHook fails, because the client hosts no repositories.
func RunGitHook(io.Reader, io.Writer) int { return display.ExitFailed }
