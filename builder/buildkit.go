package builder

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/docker/docker/api/types/build"
	"github.com/moby/buildkit/session"
	"golang.org/x/sync/errgroup"

	"paas/builder/recipe"
	"paas/builder/source"
	"paas/identity"
)

// buildSpec is one build in the engine.
type buildSpec struct {
	dockerfile string                        // path in the context
	source     []byte                        // its text; nil if no step runs code of the app
	apart      []byte                        // replaces the one in the context, which may lack it: for BuildKit only
	text       func(Engine) recipe.Rendering // writes it, unless it is in the tree
	generated  *recipe.Rendering             // nil for the app's own
	target     string
	base       string // the image of the last stage; "" if it is not known
	args       map[string]string
	labels     map[string]string
	tag        string // a name that lasts as long as the build
	stages     string // beginning of the names of earlier stages, for the classic builder
	cacheFrom  string // beginning of the names of the only images that the classic builder may use as a cache
	anew       bool   // no step comes from the cache
	network    string
	hosts      []string // "NAME:ADDRESS" for the steps' /etc/hosts
	covered    string   // the cluster's network, where the node's firewall is
	config     buildConfig
	limits     Limits
	parent     string // control group of the classic builder's containers, "" for the engine's own
	context    *source.Context
	// sent is called by other goroutines when the engine has the whole context, and may be
	// before that.
	sent func()
}

func (s buildSpec) options(id string) build.ImageBuildOptions {
	o := build.ImageBuildOptions{
		BuildID: id, Dockerfile: s.dockerfile, Target: s.target, Labels: s.labels,
		NoCache: s.anew, Remove: true, ForceRemove: true, BuildArgs: map[string]*string{}, NetworkMode: s.network, ExtraHosts: s.hosts,
	}
	if s.tag != "" {
		o.Tags = []string{s.tag}
	}
	for k, v := range s.args {
		o.BuildArgs[k] = &v
	}
	return o
}

// buildKit builds with BuildKit through the engine's own API and returns the
// image's ID. The engine fetches the files through the session if s.apart is set.
// Otherwise two requests belong together: one carries the context, the other
// runs the build and reports; HTTP/1.1 servers cannot do both at once in one.
func (e *engine) buildKit(ctx context.Context, s buildSpec, out *output) (string, error) {
	services := []session.Attachable{s.config.secrets()}
	if s.apart != nil {
		services = append(services, s.context.SyncProvider(s.apart, s.sent))
	}
	sessionID, end, err := e.negotiated.Load().openSession(ctx, services...)
	if err != nil {
		return "", err
	}
	defer end()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id := identity.NewID()
	var g errgroup.Group
	var uploadErr error
	g.Go(func() error {
		if s.apart != nil {
			return nil
		}
		if uploadErr = e.upload(ctx, s, id); uploadErr == nil {
			s.sent()
		}
		return nil
	})
	image, err := e.solve(ctx, s, id, sessionID, out)
	cancel()
	_ = g.Wait() // its error is in uploadErr
	if uploadErr != nil && err != nil && !errors.Is(uploadErr, context.Canceled) {
		err = uploadErr // the cause; the build only missed its context
	}
	return image, err
}

// upload sends the context for the build of that ID.
func (e *engine) upload(ctx context.Context, s buildSpec, id string) error {
	r, w := io.Pipe()
	defer r.Close() // ends WriteTar when the engine does not read on
	var written error
	done := make(chan struct{})
	go func() {
		defer close(done)
		written = s.context.WriteTar(ctx, w)
		_ = w.CloseWithError(written) // never fails
	}()
	resp, err := e.client().ImageBuild(ctx, r, build.ImageBuildOptions{
		Version: build.BuilderBuildKit, BuildID: "upload-request:" + id, RemoteContext: "upload-request",
	})
	if err == nil {
		_, err = io.Copy(io.Discard, resp.Body)
		err = errors.Join(err, resp.Body.Close())
	}
	_ = r.Close() // never fails; WriteTar must end before its error is read
	<-done
	if written != nil && !errors.Is(written, io.ErrClosedPipe) {
		return written
	}
	return err
}

// solve runs the build and returns the image's ID.
func (e *engine) solve(ctx context.Context, s buildSpec, id, sessionID string, out *output) (string, error) {
	o := s.options(id)
	o.Version, o.SessionID, o.RemoteContext = build.BuilderBuildKit, sessionID, "upload-request"
	if s.apart != nil {
		o.RemoteContext, o.Dockerfile = "client-session", source.SyncedDockerfile
	}
	if o.NetworkMode == "bridge" {
		o.NetworkMode = "default"
	}
	if e.containerd.Load() { // it compresses each new layer on one CPU, which at gzip's default level can take longer than the build
		o.Outputs = []build.ImageBuildOutput{{Type: "moby", Attrs: map[string]string{"compression-level": "1"}}}
	}
	resp, err := e.client().ImageBuild(ctx, nil, o)
	if err != nil {
		return "", refused("start the build", err)
	}
	defer resp.Body.Close()
	defer e.cancelUnlessDone(ctx, id)
	t := newTrace(&stepLog{out: out, generated: s.generated})
	image := ""
	err = readMessages(resp.Body, func(m message) error {
		switch m.ID {
		case "moby.buildkit.trace":
			aux, err := decodeAux(m.Aux)
			if err != nil {
				return err
			}
			return t.decode(aux)
		case "moby.image.id":
			return json.Unmarshal(m.Aux, &struct{ ID *string }{&image})
		}
		return nil
	})
	t.finish(err)
	if err == nil && image == "" {
		err = errors.New("no image was reported by Docker")
	}
	return image, err
}

// cancelUnlessDone tells the engine to stop a build whose caller went away.
func (e *engine) cancelUnlessDone(ctx context.Context, id string) {
	if ctx.Err() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = e.client().BuildCancel(ctx, id) // closing the connection does the same; this is for engines that miss it
}
