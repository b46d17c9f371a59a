package datatest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/services"
)

// A Script is a call of a recipe's script in a database. Name is "" for other commands, such as the shell of a failover.
type Script struct {
	App      cluster.AppName
	Name     services.Script
	Text     string // of the whole shell program
	Terminal mesh.Terminal
}

// A ScriptFunc plays a script other than those of backups, and returns its exit code.
type ScriptFunc func(context.Context, Script) (code int)

// Print writes to the script's standard output.
func (s Script) Print(ctx context.Context, text string) {
	_ = write(ctx, s.Terminal, text) // the caller notices missing output
}

// Input reads the script's standard input.
func (s Script) Input(ctx context.Context) string {
	text, _ := io.ReadAll(mesh.Input(ctx, s.Terminal)) // the test notices missing input
	return string(text)
}

func (c *Cluster) nodeWithID(id cluster.NodeID) *Node {
	return map[cluster.NodeID]*Node{c.A.ID: c.A, c.B.ID: c.B}[id]
}

func (c *Cluster) sessionOf(id cluster.NodeID) (s session, err error) {
	s.node = c.nodeWithID(id)
	if s.node != nil {
		s.node.locked(func() { s.ended = s.node.session })
	}
	if s.ended == nil {
		return s, cluster.Errorf(cluster.KindUnavailable, "node", "node %s is not connected", id)
	}
	return s, nil
}

func (c *Cluster) Node(id cluster.NodeID) (mesh.NodeCalls, error) { return c.sessionOf(id) }

func (c *Cluster) Volume(ctx context.Context, id cluster.NodeID, in mesh.VolumeRequest, t mesh.Terminal) error {
	s, err := c.sessionOf(id)
	if err != nil {
		return err
	}
	return s.call(ctx, func(ctx context.Context) error { return s.node.serveVolume(ctx, in, t) })
}

func (c *Cluster) ForeignVolumes(context.Context, cluster.NodeID) ([]mesh.ForeignVolume, error) {
	return nil, nil
}

func (c *Cluster) AdoptVolume(context.Context, cluster.NodeID, mesh.AdoptRequest) error {
	return errors.ErrUnsupported
}

// session has the calls of a connected node. Those that data does not need are missing.
type session struct {
	mesh.NodeCalls
	node  *Node
	ended <-chan struct{}
}

// call runs serve, and fails like a lost connection if the session ends first.
func (s session) call(ctx context.Context, serve func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		wait.For(ctx, s.ended)
		cancel(cluster.Errorf(cluster.KindUnavailable, "session", "the session ended"))
	}()
	err := serve(ctx)
	return cmp.Or(context.Cause(ctx), err)
}

func (s session) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (code int, err error) {
	c := s.node.cluster
	script := Script{App: in.App, Text: in.Command[2], Terminal: t}
	if call, ok := strings.CutSuffix(script.Text, ` "$@"`); ok { // see services.Recipe.Command
		script.Name = services.Script(call[strings.LastIndex(call, "\n")+1:])
	}
	err = s.call(ctx, func(ctx context.Context) error {
		switch {
		case script.Name == services.Backup:
			return s.backUp(ctx, script)
		case script.Name == services.Log && slices.Contains(in.Command, "now"):
			return writeWithTime(ctx, t, "\n")
		case c.Scripts != nil:
			code = c.Scripts(ctx, script)
		}
		return nil
	})
	return code, err
}

func (session) Logs(context.Context, mesh.LogsRequest, func(mesh.LogLine) error) error { return nil }

// backUp prints the content of a database's volume.
func (s session) backUp(ctx context.Context, script Script) error {
	st := s.node.cluster.Store.State()
	app, err := st.App(script.App)
	if err != nil {
		return err
	}
	v, err := st.Volume(app.Name, app.Service.Volume())
	if err != nil {
		return err
	}
	return writeWithTime(ctx, script.Terminal, cmp.Or(s.node.Read(v.ID), "empty"))
}

// Run plays the restore of a database, which only tests the backup if it has no volume.
func (s session) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	return 0, s.call(ctx, func(ctx context.Context) error {
		if len(in.Assignment.Mounts) == 0 {
			return ErrorOf(io.Copy(io.Discard, mesh.Input(ctx, t)))
		}
		return s.node.fill(ctx, mesh.VolumeRequest{App: in.App, Volume: in.Assignment.Mounts[0]}, t)
	})
}

func write(ctx context.Context, t mesh.Terminal, text string) error {
	return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(text)})
}

// writeWithTime is write for a script whose result is the time and a cursor.
func writeWithTime(ctx context.Context, t mesh.Terminal, text string) error {
	if err := write(ctx, t, text); err != nil {
		return err
	}
	return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: fmt.Appendf(nil, "%s%d 0\n", services.ResultMark, time.Now().UnixMilli())})
}
