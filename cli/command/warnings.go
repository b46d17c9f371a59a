package command

import "context"

// ShowWarnings prints the server's warnings about the app after a change. The change has succeeded, so a failure to read
// them is not an error of the command.
func (in *Invocation) ShowWarnings(ctx context.Context) {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return
	}
	for _, text := range app.Warnings {
		in.Out.Warnf("%s", text)
	}
}
