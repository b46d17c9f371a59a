package nodeio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/services"
)

// Script is one run of a recipe's script. In and Out may be nil.
type Script struct {
	Name services.Script
	Args []string
	In   io.Reader
	Out  io.Writer
}

// ErrServiceDown means that a database has no container in which a script could run.
var ErrServiceDown = errors.New("the database is not running")

// ScriptError holds the exit code of a script and the end of its error output.
type ScriptError struct {
	Code   int
	stderr string
}

func (e *ScriptError) Error() string {
	return cmp.Or(e.stderr, fmt.Sprintf("a script exited with code %d", e.Code))
}

// Call runs a script with arguments in a service's primary.
func (c Client) Call(ctx context.Context, app cluster.AppName, name services.Script, args ...string) error {
	_, err := c.InPrimary(ctx, app, Script{Name: name, Args: args})
	return err
}

// InPrimary runs a script in a service's primary, and returns its result.
func (c Client) InPrimary(ctx context.Context, name cluster.AppName, run Script) (string, error) {
	st := c.Store.State()
	app, _, err := ServiceIn(st, name)
	if err != nil {
		return "", err
	}
	member := st.Member(name, app.Service.Process())
	if member == nil {
		return "", ErrServiceDown
	}
	return c.InMember(ctx, member, run)
}

// InMember runs a script in a container of a service. It does nothing if the recipe lacks the script.
func (c Client) InMember(ctx context.Context, a *cluster.Allocation, run Script) (string, error) {
	app, recipe, err := ServiceIn(c.Store.State(), a.App)
	if err != nil || !recipe.Has(run.Name) {
		return "", err
	}
	return run.Run(func(t mesh.Terminal) (int, error) {
		return c.Exec(ctx, a, recipe.Command(*app.Service, run.Name, run.Args...), t)
	})
}

// Exec runs a command in the container of an allocation, and returns its exit code. It fails if the node is not connected.
func (c Client) Exec(ctx context.Context, a *cluster.Allocation, command []string, t mesh.Terminal) (int, error) {
	node, err := c.Sessions.Node(a.Node)
	if err != nil {
		return 0, err
	}
	return node.Exec(ctx, mesh.ExecRequest{App: a.App, Instance: a.Instance(), Allocation: a.ID, Command: command}, t)
}

// Run connects the script's streams to a call, and returns the script's result, which follows services.ResultMark in its
// error output. An exit code other than 0 is a *ScriptError.
func (run Script) Run(call func(mesh.Terminal) (int, error)) (string, error) {
	said := logline.Tail{MaxBytes: MaxTailBytes}
	code, err := call(&mesh.Bytes{In: cmp.Or[io.Reader](run.In, strings.NewReader("")), Out: cmp.Or(run.Out, io.Discard), Err: &said})
	if err != nil {
		return "", err
	}
	if code != 0 {
		return "", &ScriptError{code, format.Excerpt(strings.Join(strings.Fields(said.String()), " "), MaxTailBytes)}
	}
	_, result, _ := strings.Cut("\n"+said.String(), "\n"+services.ResultMark)
	result, _, _ = strings.Cut(result, "\n")
	return result, nil
}

// MaxTailBytes limits what is kept of a script's output.
const MaxTailBytes = 400

// ServiceIn returns a service with its recipe. It fails for an app that is missing or is not a database.
func ServiceIn(st *cluster.State, name cluster.AppName) (*cluster.App, *services.Recipe, error) {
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
