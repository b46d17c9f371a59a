package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// mismatchCodes are the errors of a server that does not know a route, a parameter or a field.
var mismatchCodes = []string{"route", "method", "request"}

// hintVersions adds both versions to the hint of err if the server runs another one than this program.
func (in *Invocation) hintVersions(ctx context.Context, err error) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || in.Client == nil {
		return err
	}
	server := in.Client.ServerVersion()
	if server == "" && slices.Contains(mismatchCodes, e.Code) { // older servers tell it only in the status
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		if s, err := in.Client.Status(ctx); err == nil {
			server = format.OneLine(s.Version)
		}
	}
	if server == "" || server == in.Version {
		return err
	}
	// The change is in place, so that wrappers with an exit code or a log are kept.
	note := cluster.Fix{Text: fmt.Sprintf("note: this CLI is version %s, and the server is %s", in.Version, server)}
	*e = *e.WithFixes(append(e.AllFixes(), note)...)
	return err
}
