package mcp

import (
	"fmt"
	"testing"

	"paas/cli/command"
	"paas/cluster"
)

func TestAFixNamesTheToolThatDoesTheSame(t *testing.T) {
	c := config{program: &command.Program{}, explain: func(err error) error { return err }}
	s, e := newServer(c), cluster.Conflict("busy", "it is busy")
	for line, want := range map[string]string{
		"paas ps -a blog":                   "[{why status map[app:blog]}]",
		"paas help build nodes":             "[{why help map[topic:build nodes]}]",
		"paas rollback v3 -a blog":          "[{why rollback map[app:blog release:3]}]",
		"paas scale web=0 -a blog":          "[{why scale map[app:blog process:web replicas:0]}]",
		"paas rollback --with-data -a blog": "[]",
		"paas restart --app=blog":           "[{why restart map[app:blog]}]",
		"paas rollback -a blog v3":          "[{why rollback map[app:blog release:3]}]",
		"paas scale -a blog":                "[{why status map[app:blog]}]",
		"paas apply --dry-run":              "[{why plan map[]}]",
		"paas apply --dry-run -p shop":      "[]",
		"paas help a && paas rebuild":       "[]",
		"docker logs -a blog":               "[]",
		"paas scale web=2":                  "[]",
		"paas logs -a APP":                  "[]",
		"paas volumes -a blog":              "[]",

		"paas rollback v3 -a blog --keep-config": "[{why rollback map[app:blog keep_config:true release:3]}]",
		"paas rollback v3 --keep-config":         "[]",
	} {
		if got := fmt.Sprint(s.problemOf(e.WithFix("why", "%s", line)).Calls); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
	both := e.WithFixes(cluster.NewFix("see why", "paas events -a blog"), cluster.NewFix("list them", "paas volumes"))
	if got, want := s.problemOf(both).Hint, "see why: call the tool events\nlist them: ask the user to run paas volumes"; got != want {
		t.Errorf("got the hint %q, want %q", got, want)
	}
	push := e.WithFix("deploy it", "git push paas main")
	if got, want := s.problemOf(push).Hint, "deploy it: ask the user to run git push paas main"; got != want {
		t.Errorf("got the hint %q, want %q", got, want)
	}
	c.readOnly = true
	if calls := newServer(c).problemOf(e.WithFix("undo it", "paas rollback -a blog")).Calls; calls != nil {
		t.Errorf("a read-only server suggests %v", calls)
	}
}
