package cluster

import (
	"fmt"
	"time"

	"paas/cluster/format"
)

// Hang records that a replica has accepted requests without responding. It is never modified once an allocation has it.
type Hang struct {
	Container   string    `json:"container,omitempty" doc:"The container that does not respond; empty once the hang is over"`
	Since       time.Time `json:"since,omitzero" doc:"When a router reported it"`
	Restart     bool      `json:"restart,omitempty" doc:"Its node has been told to replace the container"`
	Database    AppName   `json:"database,omitempty" doc:"A linked database or app that is down, so that a restart would not help"`
	RestartAt   time.Time `json:"restart_at,omitzero" doc:"When it will be restarted; absent if no restart is planned"`
	Restarts    int       `json:"restarts,omitempty" doc:"Restarts for a series of hangs"`
	RestartedAt time.Time `json:"restarted_at,omitzero" doc:"The time of the last of them"`
}

// HangUpdate replaces the Hang of an allocation.
type HangUpdate struct {
	ID   AllocationID `json:"id"`
	Hang Hang         `json:"hang"`
}

// Hung reports whether a's current container accepts requests without responding.
func (a *Allocation) Hung() bool {
	return a.Hang != nil && a.Hang.Container != "" && a.Hang.Container == a.Observed.ContainerID
}

// ContainerToRestart returns the hung container that a's agent must replace, or "".
func (a *Allocation) ContainerToRestart() string {
	if a.Hang == nil || !a.Hang.Restart {
		return ""
	}
	return a.Hang.Container
}

// Outlook tells users what paas does about the hang.
func (h *Hang) Outlook(now time.Time) string {
	switch {
	case h.Database != "":
		return fmt.Sprintf("paas does not restart it while %s, on which it depends, is down", h.Database)
	case h.RestartAt.IsZero():
		return "paas does not restart it, because its health check is off or its node needs an upgrade"
	case h.Restart || !h.RestartAt.After(now):
		return "paas is restarting it"
	case h.Restarts > 0:
		return "the last restart did not help, so the next one is in " + format.Age(h.RestartAt.Sub(now))
	}
	return "paas restarts it in " + format.Age(h.RestartAt.Sub(now))
}
