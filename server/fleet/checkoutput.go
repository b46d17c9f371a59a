package fleet

import (
	"context"
	"strings"

	"paas/api/rest"
	"paas/cluster"
)

// Agents quote the output of a failed health check in the reason of an observation. From the state it would reach
// viewers, events, notifications and commit statuses, so the leader removes it and keeps it with the crash logs.

// checkOutputRE matches such a reason, from agents of any version. It captures the text before the output, the output,
// and the text after it. The error of an HTTP check quotes a response that is not HTTP.
var checkOutputRE = cluster.Pattern(`(?s)^(.*?(?:its health check (?:exited with code -?[0-9]+|did not finish in time|could not run)` +
	`|HTTP/1\.x transport connection broken)): (.*?)(, [0-9]+ times in a row; will be replaced)?$`)

// splitCheckOutput returns a reason without the output of a health check, and that output.
func splitCheckOutput(reason string) (public, output string) {
	m := checkOutputRE().FindStringSubmatch(reason)
	if m == nil {
		return reason, ""
	}
	return m[1] + m[3], m[2]
}

// Explain returns a text that ends with the reason of a replica, as the user of ctx may read it: with the output of
// the health check only if the user may read the app's logs.
func (c *CrashLogs) Explain(ctx context.Context, app cluster.AppName, id cluster.AllocationID, text string) string {
	if !rest.ActorFrom(ctx).May(cluster.RoleDeveloper, app) {
		public, _ := splitCheckOutput(text) // older versions stored it
		return public
	}
	c.mu.Lock()
	full := c.reasons[id]
	c.mu.Unlock()
	public, _ := splitCheckOutput(full)
	if before, ok := strings.CutSuffix(text, public); ok {
		return before + full
	}
	return text
}

// ExplainDeployment returns a copy of x with Explain applied to its failure. x may be nil.
func (c *CrashLogs) ExplainDeployment(ctx context.Context, x *cluster.Deployment) *cluster.Deployment {
	if x == nil || x.Failure == nil {
		return x
	}
	explained, failure := *x, *x.Failure
	failure.Message = c.Explain(ctx, x.App, failure.Allocation, failure.Message)
	explained.Failure = &failure
	return &explained
}
