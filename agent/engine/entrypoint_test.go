package engine

import (
	"testing"

	"paas/cluster"
)

func TestCommandsGoThroughEntrypointsThatSetThingsUp(t *testing.T) {
	script, program := []string{"/entry.sh"}, []string{"/server"}
	for name, c := range map[string]struct {
		process cluster.Process
		image   ImageConfig
		command string
		want    bool
	}{
		"a script around CMD": {image: ImageConfig{Entrypoint: script, Command: []string{"httpd"}}, command: "sh", want: true},
		"a script around a Procfile": {process: cluster.Process{Command: []string{"httpd"}, KeepEntrypoint: true},
			image: ImageConfig{Entrypoint: script}, command: "sh", want: true},
		"the process replaces it": {process: cluster.Process{Command: []string{"httpd"}},
			image: ImageConfig{Entrypoint: script, Command: []string{"x"}}, command: "sh"},
		"the launcher of buildpacks": {process: cluster.Process{Command: []string{"/cnb/process/web"}},
			image: ImageConfig{Entrypoint: []string{cluster.Launcher, "--"}}, command: "sh", want: true},
		"no entrypoint":                  {image: ImageConfig{Command: []string{"httpd"}}, command: "sh"},
		"the program itself":             {image: ImageConfig{Entrypoint: program}, command: "sh"},
		"the program named by a command": {image: ImageConfig{Entrypoint: program, Command: []string{"--port=1"}}, command: "/server"},
		"a shell line": {image: ImageConfig{Entrypoint: []string{"/bin/sh", "-c", "exec /server"},
			Command: []string{"x"}}, command: "sh"},
	} {
		if got := c.image.UsesEntrypoint(c.process, []string{c.command, "-x"}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
