package source

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func printStatus(in *command.Invocation, s *api.SourceStatus) error {
	return in.Print(s, func(o *display.Output) {
		o.Fields(fields(s))
		for _, e := range []*cluster.Error{s.Activity.Error, s.Activity.StatusError} {
			if e != nil {
				o.Warnf("%s", format.OneLine(strings.TrimSuffix(e.Error()+"; "+e.Hint, "; ")))
			}
		}
		if a := s.Activity; a.HookRejectedAt.After(a.HookAt) {
			o.Warnf("a webhook delivery with a wrong signature was rejected %s", display.Ago(a.HookRejectedAt))
		}
		if last := s.Source.Last; last != nil && last.State == cluster.CommitFailed && last.Build != "" {
			o.Next(fmt.Sprintf("paas builds log %s -a %s", last.Build, s.App))
		} else if last != nil && last.State == cluster.CommitHeld && s.Project == "" {
			o.Next(fmt.Sprintf("git checkout %.12s", last.Commit), "paas deploy -a "+string(s.App))
		} else if last != nil && last.State == cluster.CommitHeld {
			o.Next("paas projects approve " + string(s.Project))
		}
	})
}

// fields returns the rows that have a value.
func fields(s *api.SourceStatus) [][2]string {
	state := "active"
	if s.Source.Paused {
		state = "paused"
	}
	pairs := [][2]string{{"url", s.Source.URL}, {"branch", s.Activity.Branch}, {"files", strings.Join(s.Files, ", ")},
		{"state", state}, {"forge", string(s.Source.Forge)},
		{"access", access(&s.Source)}, {"host key", s.HostFingerprint}, {"after", strings.Join(s.Source.After, ", ")},
		{"checked", ago(s.Activity.CheckedAt)}, {"head", fmt.Sprintf("%.7s", s.Activity.Head)}, {"commit", commitText(s.Source.Last)},
		{"delivery", ago(s.Activity.HookAt)}, {"webhook", s.HookURL}}
	for i := range pairs {
		pairs[i][1] = format.OneLine(pairs[i][1])
	}
	return slices.DeleteFunc(pairs, func(p [2]string) bool { return p[1] == "" })
}

func access(s *cluster.Source) string {
	switch {
	case s.GitHubApp:
		return "GitHub App"
	case s.DeployKey != nil:
		return s.DeployKey.Public
	case s.Token.Key != "":
		return "token"
	}
	return "anonymous"
}

func ago(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return display.Ago(t)
}

func commitText(c *cluster.SourceCommit) string {
	if c == nil {
		return ""
	}
	text := fmt.Sprintf("%.7s %s", c.Commit, c.State)
	if c.State == cluster.CommitDeployed && c.Release != 0 {
		text += " as " + c.Release.String()
	}
	text += " (" + display.Ago(c.At) + ")"
	if c.Reason != "" {
		text += ": " + c.Reason
	}
	return text
}
