//go:build slow

package integration

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/server/servertest"
)

// Some clients keep their input open until they have the result of a push, as git does when it sends no pack.
func TestSSHPushesEndWhileTheirInputIsOpen(t *testing.T) {
	t.Parallel()
	for _, through := range []string{"the leader", "a follower"} {
		t.Run(through, func(t *testing.T) {
			t.Parallel()
			h := servertest.MakeHost(t, nil)
			h.SSH, h.RaftTimeout = "127.0.0.1:0", servertest.SteadyLead
			g := servertest.GrowGroup(t, h, 3)
			if through == "a follower" {
				h.Must(h.StepDown())
				g.Await("another server leads", func() bool {
					leader, _ := g.Leader()
					return g[leader] != h
				})
			}
			h.CreateApp("blog")
			c := servertest.NewClone(h, "blog")
			ssh := c.UseSSH(h.Client, "blog")
			hash := c.Commit(servertest.Procfile("web: boot gate\n"))

			c.Must("push", "paas", "main:kept", "main:deleted")
			c.Must("push", "paas", ":deleted")
			if refs := c.Refs(); strings.Contains(refs, "deleted") {
				t.Errorf("the branch was not deleted: %s", refs)
			}

			malformed := startOpenPush(t, ssh, "nonsense", "")
			servertest.WantText(t, malformed.awaitExit(1), "git rejected the request", "nonsense")

			create := func(branch string) *openPush {
				command := strings.Repeat("0", len(hash)) + " " + hash + " refs/heads/" + branch + "\x00report-status side-band-64k"
				return startOpenPush(t, ssh, command, c.Must("pack-objects", "--stdout", "--quiet"))
			}
			accepted := create("accepted")
			accepted.awaitExit(0)
			servertest.WantText(t, accepted.stdout.String(), "ok refs/heads/accepted")

			interrupted := create("main")
			g.Await("the push rolls out", func() bool { return strings.Contains(interrupted.stdout.String(), "Starting web.1") })
			leader, _ := g.Leader()
			h.Must(g[leader].StepDown())
			servertest.WantText(t, interrupted.awaitExit(1), "the transfer was interrupted")
		})
	}
}

// openPush is a push over SSH whose input never ends.
type openPush struct {
	t              *testing.T
	ssh            *exec.Cmd
	stdout, stderr fixture.Log
}

func startOpenPush(t *testing.T, ssh []string, command, pack string) *openPush {
	ctx, cancel := context.WithTimeout(t.Context(), servertest.LongEnough)
	t.Cleanup(cancel)
	p := &openPush{t: t, ssh: exec.CommandContext(ctx, ssh[0], ssh[1:]...)}
	p.ssh.Args = append(p.ssh.Args, "git-receive-pack blog")
	p.ssh.Stdout, p.ssh.Stderr = &p.stdout, &p.stderr
	stdin, err := p.ssh.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.ssh.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fprintf(stdin, "%04x%s0000%s", len(command)+4, command, pack); err != nil {
		t.Fatal(err)
	}
	return p
}

// awaitExit requires that the server ends the push with an exit code, and returns its error output.
func (p *openPush) awaitExit(code int) string {
	p.t.Helper()
	if err := p.ssh.Wait(); p.ssh.ProcessState.ExitCode() != code {
		p.t.Errorf("ssh ended with %v; want the exit code %d\n%s", err, code, &p.stderr)
	}
	return p.stderr.String()
}
