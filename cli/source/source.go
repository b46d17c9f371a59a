package source

import "paas/cli/command"

// Verb returns "paas source".
func Verb() *command.Verb { return &command.Verb{Name: "source", Verbs: []*command.Verb{githubVerb()}} }
