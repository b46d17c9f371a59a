package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/server/control"
	"paas/server/fleet"
	"paas/services"
)

// scripts runs the scripts of recipes, and copies of volumes, on the hosts that have the data.
type scripts struct {
	*control.Plane
	sessions *mesh.SessionServer
	oneOffs  *fleet.OneOffs
}

// script is one run of a recipe's script. in and out may be nil.
type script struct {
	name services.Script
	args []string
	in   io.Reader
	out  io.Writer
}

var errServiceDown = errors.New("the database is not running")

// scriptError holds the exit code of a script and the end of its error output.
type scriptError struct {
	code   int
	stderr string
}

func (e *scriptError) Error() string {
	return cmp.Or(e.stderr, fmt.Sprintf("a script exited with code %d", e.code))
}

// call runs a script with arguments in a service's primary.
func (s scripts) call(ctx context.Context, app cluster.AppName, name services.Script, args ...string) error {
	_, err := s.inPrimary(ctx, app, script{name: name, args: args})
	return err
}

// inPrimary runs a script in a service's primary, and returns its result.
func (s scripts) inPrimary(ctx context.Context, name cluster.AppName, run script) (string, error) {
	st := s.Store.State()
	app, _, err := serviceIn(st, name)
	if err != nil {
		return "", err
	}
	member := st.Member(name, app.Service.Process())
	if member == nil {
		return "", errServiceDown
	}
	return s.inMember(ctx, member, run)
}

// inMember runs a script in a container of a service. It does nothing if the recipe lacks the script.
func (s scripts) inMember(ctx context.Context, a *cluster.Allocation, run script) (string, error) {
	app, recipe, err := serviceIn(s.Store.State(), a.App)
	if err != nil || !recipe.Has(run.name) {
		return "", err
	}
	return run.run(func(t mesh.Terminal) (int, error) {
		return s.exec(ctx, a, recipe.Command(*app.Service, run.name, run.args...), t)
	})
}

func (s scripts) exec(ctx context.Context, a *cluster.Allocation, command []string, t mesh.Terminal) (int, error) {
	node, err := s.sessions.Node(a.Node)
	if err != nil {
		return 0, err
	}
	return node.Exec(ctx, mesh.ExecRequest{App: a.App, Instance: a.Instance(), Allocation: a.ID, Command: command}, t)
}

// run connects the script's streams to a call, and returns the script's result.
func (run script) run(call func(mesh.Terminal) (int, error)) (string, error) {
	said := logline.Tail{MaxBytes: maxTailBytes}
	code, err := call(&mesh.Bytes{In: cmp.Or[io.Reader](run.in, strings.NewReader("")), Out: cmp.Or(run.out, io.Discard), Err: &said})
	if err != nil {
		return "", err
	}
	if code != 0 {
		return "", &scriptError{code, format.Excerpt(strings.Join(strings.Fields(said.String()), " "), maxTailBytes)}
	}
	_, result, _ := strings.Cut("\n"+said.String(), "\n"+services.ResultMark)
	result, _, _ = strings.Cut(result, "\n")
	return result, nil
}

// maxTailBytes limits what is kept of a script's output.
const maxTailBytes = 400

// readVolume writes the snapshot of a volume.
func (s scripts) readVolume(ctx context.Context, v *cluster.Volume, to io.Writer) error {
	if !v.Written {
		return fmt.Errorf("volume %s has no data yet", v.Name)
	}
	return s.sessions.Volume(ctx, v.Node, mesh.VolumeRequest{App: v.App, Volume: s.Store.State().RefOf(v).Mount},
		&mesh.Bytes{In: strings.NewReader(""), Out: to})
}

// Piped connects the output of produce to the input of consume. It returns the first error.
func Piped(ctx context.Context, produce func(context.Context, io.Writer) error, consume func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, w := io.Pipe()
	var producer sync.WaitGroup
	producer.Go(func() {
		err := produce(ctx, w)
		if err != nil {
			cancel(err)
		}
		w.CloseWithError(err)
	})
	if err := consume(r); err != nil {
		cancel(err)
	}
	_ = r.Close() // never fails
	producer.Wait()
	return context.Cause(ctx)
}

// serviceIn returns a service with its recipe.
func serviceIn(st *cluster.State, name cluster.AppName) (*cluster.App, *services.Recipe, error) {
	app, err := st.App(name)
	if err == nil {
		err = app.IsService()
	}
	if err != nil {
		return nil, nil, err
	}
	recipe, err := services.Find(app.Service.Kind)
	return app, recipe, err
}
