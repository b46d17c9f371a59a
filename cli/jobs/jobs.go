package jobs

import "paas/cli/command"

// Verb returns "paas jobs".
func Verb() *command.Verb { return &command.Verb{Name: "jobs"} }
