// Package command is the framework that all commands share. A Verb declares a command, a Program parses a command
// line and runs it, and an Invocation is the command's argument: its flags, context, app, API client and output.
//
// The package also stores contexts and credentials, prompts for input, and shows the progress of long operations.
package command
