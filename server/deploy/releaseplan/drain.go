package releaseplan

import (
	"cmp"
	"fmt"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// DrainWarnings warns if replacing a web replica of an app's latest release can end a request before its timeout.
func DrainWarnings(st *cluster.State, app *cluster.App, timeout time.Duration) []string {
	r, err := st.Release(app.Name, app.Latest)
	if err != nil {
		return nil
	}
	drain := cmp.Or(r.Rollout.Drain, cluster.DefaultDrain)
	text := fmt.Sprintf("the timeout is %s, but a deployment waits only %s for open requests", format.Duration(timeout), format.Duration(drain))
	switch {
	case timeout <= drain:
	case drain != cluster.DefaultDrain:
		return []string{text + "; raise or remove the setting drain in paas.toml or x-paas"}
	case r.Processes[cluster.ProcessWeb].StopFirst || len(st.AttachedTo(app.Name, cluster.ProcessWeb)) > 0:
		return []string{text + ", because the new replica cannot start meanwhile; to wait longer, set drain in paas.toml or x-paas"}
	}
	return nil
}
