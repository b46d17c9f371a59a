package source

import "paas/cli/command"

// githubVerb returns "paas github".
func githubVerb() *command.Verb { return &command.Verb{Name: "github"} }
