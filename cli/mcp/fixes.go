package mcp

import (
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// toolCall is a fix that an agent can carry out with a tool.
type toolCall struct {
	Purpose   string         `json:"purpose,omitempty"`
	Tool      string         `json:"tool"`
	Arguments map[string]any `json:"arguments"`
}

// advise returns a hint with tools in place of commands, and the calls of those tools. Other commands are for the user.
func (s *server) advise(fixes cluster.Fixes) (hint string, calls []toolCall) {
	var lines []string
	for _, f := range fixes {
		line := f.String()
		if tool, arguments := toolFor(f.Line()); slices.Contains(s.tools, tool) {
			line = f.Text + ": call the tool " + tool
			calls = append(calls, toolCall{f.Text, tool, arguments})
		} else if f.Command != "" {
			line = f.Text + ": ask the user to run " + f.Command
		}
		lines = append(lines, strings.TrimPrefix(line, ": "))
	}
	return strings.Join(lines, "\n"), calls
}

// toolFor returns the name of the tool that would do all that a command does; most tools are named after their command.
// The command must name its app, because the default app may be another one.
func toolFor(line cluster.CommandLine) (tool string, arguments map[string]any) {
	switch words, n := line.Words, len(line.Words); {
	case n == 0 || line.Project != "":
	case n == 1 && words[0] == "apply" && slices.Equal(line.Rest, []string{"--dry-run"}):
		return "plan", map[string]any{}
	case n == 2 && words[0] == "rollback" && slices.Equal(line.Rest, []string{"--keep-config"}):
		line.Rest = nil
		if tool, arguments = toolFor(line); tool != "" {
			arguments["keep_config"] = true
		}
		return tool, arguments
	case len(line.Rest) > 0:
	case n == 1 && (words[0] == "apps" || words[0] == "plan"):
		return words[0], map[string]any{}
	case n == 3 && words[0] == "apps" && words[1] == "create" && cluster.AppName(words[2]).Validate() == nil:
		return "create", map[string]any{"app": words[2]}
	case n > 1 && words[0] == "help":
		return "help", map[string]any{"topic": strings.Join(words[1:], " ")}
	case line.App.Validate() != nil:
	case n == 1 && (words[0] == "ps" || words[0] == "scale"): // both only show the replicas
		return "status", map[string]any{"app": line.App}
	case n == 1:
		return words[0], map[string]any{"app": line.App}
	case n == 2 && words[0] == "rollback":
		if v, err := cluster.ParseReleaseVersion(words[1]); err == nil {
			return "rollback", map[string]any{"app": line.App, "release": int(v)}
		}
	case n == 2 && words[0] == "scale":
		process, number, _ := strings.Cut(words[1], "=")
		if replicas, err := strconv.Atoi(number); err == nil {
			return "scale", map[string]any{"app": line.App, "process": process, "replicas": replicas}
		}
	}
	return "", nil
}
