package auth

import "paas/cli/command"

// KeysVerb returns "paas keys".
func KeysVerb() *command.Verb { return &command.Verb{Name: "keys"} }
