package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
)

// volumeOperation describes the operation that is in progress on a volume; "" if there is none.
func volumeOperation(v *api.VolumeInfo) string {
	if v.Restoring {
		return fmt.Sprintf("volume %s is restored from the bucket automatically, unless a host returns with its data", v.Name)
	}
	if v.Copy == nil {
		return ""
	}
	phase := "preparing"
	switch v.Copy.Phase {
	case cluster.CopyWriting:
		phase = "copying to " + v.NodeName
	case cluster.CopyStarting:
		phase = "starting the database"
	}
	if v.Copy.Attempts > 1 {
		phase += fmt.Sprintf(", attempt %d", v.Copy.Attempts)
	}
	return fmt.Sprintf("%s is in progress (%s)", v.Operation(), phase)
}

// tellOperations notes the operations on volumes with their commands, and reports whether there is any.
func tellOperations(o *output, volumes ...api.VolumeInfo) (found bool) {
	for _, v := range volumes {
		text := volumeOperation(&v)
		if text == "" {
			continue
		}
		found = true
		o.notef("Note: %s\n  To watch it:  paas events -f -a %s\n", text, v.App)
		if v.Copy != nil {
			o.notef("  To cancel it: %s\n", v.CancelAdvice())
		}
	}
	return found
}

// awaitedVolumes returns the volumes with an operation that may be why replicas of an app do not run.
func (in *invocation) awaitedVolumes(ctx context.Context, list *api.ProcessList) []api.VolumeInfo {
	unhealthy := func(a api.AllocationInfo) bool { return a.Observed.State != cluster.AllocationHealthy }
	if len(list.Allocations) > 0 && len(list.Unplaced)+len(stopped(list)) == 0 && !slices.ContainsFunc(list.Allocations, unhealthy) {
		return nil
	}
	all, _ := in.client.Volumes(ctx, list.App) // the replicas are shown anyway
	return slices.DeleteFunc(all, func(v api.VolumeInfo) bool {
		return !v.Restoring && (v.Copy == nil || v.Copy.Kind != cluster.CopyMove && v.Copy.Kind != cluster.CopyService)
	})
}

// afterLostConnection explains what becomes of a move, clone or restore in app if err is a broken connection.
func afterLostConnection(err error, app cluster.AppName) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || e.Code != "broken" {
		return err
	}
	return e.Because("if the leader was lost, the operation continues and the next leader finishes it; otherwise it is rolled back").
		WithHint(fmt.Sprintf("watch it: paas events -f -a %s\nsee its state, and how to cancel it: paas volumes -a %[1]s", app))
}
