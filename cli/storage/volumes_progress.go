package storage

import (
	"errors"
	"fmt"

	"paas/cluster"
)

// afterLostConnection explains what becomes of a move, clone or restore in app if err is a broken connection.
func afterLostConnection(err error, app cluster.AppName) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || e.Code != "broken" {
		return err
	}
	return e.Because("if the leader was lost, the operation continues and the next leader finishes it; otherwise it is rolled back").
		WithHint(fmt.Sprintf("watch it: paas events -f -a %s\nsee its state, and how to cancel it: paas volumes -a %[1]s", app))
}
