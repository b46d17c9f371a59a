//go:build !linux

package install

import (
	"context"
	"runtime"

	"paas/cli/command"
	"paas/cluster"
)

func openLocal(in *command.Invocation) (target, error) {
	return nil, cluster.Invalid("arguments", "paas %s needs a Linux host", in.Verb.Name).
		Because("this is the client for %s", runtime.GOOS).WithHint("name one: paas " + in.Verb.Name + " USER@HOST")
}

func serveHandoff(_ context.Context, in *command.Invocation, _ string) error {
	_, err := openLocal(in)
	return err
}
