package mcp

import (
	"cmp"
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

// callsFor returns the fixes for which this server has a tool.
func (s *server) callsFor(fixes cluster.Fixes) (calls []toolCall) {
	for _, f := range fixes {
		if tool, arguments := toolFor(f.Words()); slices.Contains(s.tools, tool) {
			calls = append(calls, toolCall{f.Text, tool, arguments})
		}
	}
	return calls
}

// hintOf returns the hint of an error with tools in place of commands. The commands that remain are for the user.
func (s *server) hintOf(e *cluster.Error) string {
	var lines []string
	for _, f := range e.AllFixes() {
		switch tool, _ := toolFor(f.Words()); {
		case slices.Contains(s.tools, tool):
			lines = append(lines, strings.TrimPrefix(f.Text+": call the tool "+tool, ": "))
		case len(f.Words()) > 0:
			lines = append(lines, strings.TrimPrefix(f.Text+": ask the user to run paas "+strings.Join(f.Words(), " "), ": "))
		default:
			lines = append(lines, f.String())
		}
	}
	return cmp.Or(strings.Join(lines, "\n"), e.Hint)
}

// appTools has the tool for each command that needs only an app.
var appTools = map[string]string{"status": "status", "ps": "status", "logs": "logs", "metrics": "metrics",
	"releases": "releases", "events": "events", "restart": "restart", "deploy": "deploy", "rollback": "rollback"}

// toolFor returns the tool that does all that a command does, or "". The command must name its app, because the default
// app may be another one.
func toolFor(words []string) (tool string, arguments map[string]any) {
	n := len(words)
	switch {
	case n == 1 && (words[0] == "apps" || words[0] == "plan"):
		return words[0], map[string]any{}
	case n == 2 && words[0] == "apply" && words[1] == "--dry-run":
		return "plan", map[string]any{}
	case n == 3 && words[0] == "apps" && words[1] == "create" && cluster.AppName(words[2]).Validate() == nil:
		return "create", map[string]any{"app": words[2]}
	case n > 1 && words[0] == "help":
		return "help", map[string]any{"topic": strings.Join(words[1:], " ")}
	case n < 3 || words[n-2] != "-a" || cluster.AppName(words[n-1]).Validate() != nil:
	case n == 3:
		return appTools[words[0]], map[string]any{"app": words[2]}
	case n == 4 && words[0] == "rollback":
		if v, err := cluster.ParseReleaseVersion(words[1]); err == nil {
			return "rollback", map[string]any{"app": words[3], "release": int(v)}
		}
	case n == 4 && words[0] == "scale":
		process, number, _ := strings.Cut(words[1], "=")
		if replicas, err := strconv.Atoi(number); err == nil {
			return "scale", map[string]any{"app": words[3], "process": process, "replicas": replicas}
		}
	}
	return "", nil
}
