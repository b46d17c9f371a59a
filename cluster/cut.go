package cluster

import (
	"fmt"
	"time"

	"paas/cluster/format"
)

// Cut records that a replica was stopped with open requests, because its drain time was over.
type Cut struct {
	ID       AllocationID  `json:"id"`
	Requests int           `json:"requests" doc:"Open requests, without WebSockets and event streams"`
	Drain    time.Duration `json:"drain_ns"`
}

// Describe returns the text of the event and of the deployment's warning. Old log entries must replay to the same text.
func (c *Cut) Describe(instance string) string {
	return fmt.Sprintf("%s was stopped with %s after its drain time of %s; to wait longer, set [deploy] drain in paas.toml, "+
		"or x-paas.drain", instance, format.Count(c.Requests, "open request"), format.Duration(c.Drain))
}
