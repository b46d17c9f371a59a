// Package cli is the command line. It lists the commands, and holds Main, the help command, the help for error codes,
// shell completion and the man pages. The commands live in one package per subject, on top of the packages command
// and display.
//
// The CLI turns flags into API calls and API objects into text. It holds no business rule: the server validates names,
// values and rights. Data goes to stdout; progress, headers and hints go to stderr; --json prints the API's own object.
// An error has three parts (what, why, what to do) and an exit code from the table in display/exit.go.
//
// An invocation runs through:
//
//	Main → command.Program.Run → colon spellings → flags before arguments → urfave/cli
//	     → the verb's function, which gets a command.Invocation (app, context, client, output)
package cli
