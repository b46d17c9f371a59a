package command

import (
	"context"
	"os/exec"
	"runtime"
)

// Browse opens an address in a browser if there is one and the output is a terminal.
func (in *Invocation) Browse(ctx context.Context, address string) error {
	candidates := browsers(runtime.GOOS, in.Env)
	if in.Bool("print") || !in.Out.OutTTY || len(candidates) == 0 {
		return nil
	}
	for _, line := range candidates {
		if path, err := exec.LookPath(line[0]); err == nil {
			// The browser outlives this command.
			return exec.CommandContext(context.WithoutCancel(ctx), path, append(line[1:], address)...).Start()
		}
	}
	in.Out.Notef("No browser found to open the URL.\n")
	return nil
}

// browsers returns the commands that may open a URL on an operating system, best first. It returns none for a session
// without a desktop.
func browsers(goos string, env func(string) string) (commands [][]string) {
	if chosen := env("BROWSER"); chosen != "" {
		commands = append(commands, []string{chosen})
	}
	switch {
	case goos == "darwin":
		return append(commands, []string{"open"})
	case goos == "windows":
		return append(commands, []string{"rundll32", "url.dll,FileProtocolHandler"})
	case commands == nil && env("DISPLAY") == "" && env("WAYLAND_DISPLAY") == "":
		return nil
	}
	return append(commands, []string{"xdg-open"}, []string{"open"}, []string{"sensible-browser"})
}
