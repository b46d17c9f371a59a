package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"paas/builder/recipe"
	"paas/builder/source"
	"paas/cluster"
)

// generatedName is the generated Dockerfile's name in the context.
const generatedName = ".paas.Dockerfile"

// generated builds the app with a generated Dockerfile, which it shows in the log.
func (j *job) generated(ctx context.Context, root *os.Root) (*Result, error) {
	r, err := recipe.For(root.FS(), j.settings, j.req.App, j.found.Method)
	if err != nil {
		return nil, err
	}
	for _, n := range r.Notes {
		j.out.indented(n)
	}
	for _, w := range r.Warnings {
		j.warn(w)
	}
	if ended := r.Release.Ended(time.Now()); ended != "" {
		j.warn(ended)
	}
	kind, err := j.b.engine.best(ctx, j.b.config.Engine, j.b.config.Network)
	if err != nil {
		return nil, err
	}
	o := recipe.Options{Config: len(j.req.Config) > 0, Registries: j.config().registries()}
	if o.Base, err = j.baseOf(ctx, r); err != nil {
		return nil, err
	}
	j.secrets = r.Secrets
	if err := j.begins(ctx, o.Base.Build, o.Base.Run); err != nil {
		return nil, err
	}
	if r.Site {
		if o.SiteServer, err = j.ensureBase(ctx); err != nil {
			return nil, err
		}
		j.site = true
	}
	text := func(e Engine) string {
		o.Classic = e == EngineClassic
		return r.Dockerfile(o)
	}
	j.showDockerfile(text(kind))
	began := time.Now()
	t, err := source.List(ctx, root, source.Spec{
		Dir:  ".",
		Skip: func(name string) bool { return name == ".git" || name == generatedName },
	}, j.b.config.Limits.Source)
	if err != nil {
		return nil, err
	}
	result, err := j.buildAndFinish(ctx, began, buildSpec{
		context: t, dockerfile: generatedName, args: j.settings.Manifest.Build.Args, text: text,
	})
	if _, failed := errors.AsType[*engineError](err); failed {
		return nil, cmp.Or(recipe.OutdatedLock(root.FS(), j.out.recent()), err)
	}
	return result, err
}

// baseOf chooses a recipe's base images. If the requested version has no image, the error names the line that requests
// it.
func (j *job) baseOf(ctx context.Context, r *recipe.Recipe) (recipe.Base, error) {
	base, err := j.base(ctx, r.Bases)
	unknown := r.Release.Unknown
	if err != nil || unknown == nil {
		return base, err
	}
	if base.Name() != r.Bases[0].Name() {
		j.warn(unknown.Message + ": " + unknown.Hint)
	}
	if ok, err := j.present(ctx, base.Name()); err != nil || ok {
		return base, err
	}
	return base, unknown.Because("image %s was not found locally and cannot be pulled", base.Name())
}

// showDockerfile logs the generated Dockerfile, unless the app's last build on this server logged the same text.
func (j *job) showDockerfile(text string) {
	j.b.mu.Lock()
	same := j.b.shown[j.req.App] == text
	j.b.shown[j.req.App] = text
	j.b.mu.Unlock()
	if same {
		j.step("Dockerfile unchanged since the last build (to view it: paas build --explain)")
		return
	}
	j.step("Generated a Dockerfile (to customize it: paas build --write)")
	j.out.indented(text)
}

// base chooses among candidates, best first. If the best cannot be pulled, it falls back to an image that the engine
// has. If there is none, it returns the best, so that the build's error names it.
func (j *job) base(ctx context.Context, candidates []recipe.Base) (recipe.Base, error) {
	best := candidates[0]
	if ok, err := j.available(ctx, best.Name()); err != nil || ok {
		return j.withCompilers(ctx, best, err)
	}
	for _, c := range candidates[1:] {
		ok, err := j.present(ctx, c.Name())
		if err != nil {
			return c, err
		}
		if ok {
			j.warn(fmt.Sprintf("base image %s was not found locally and cannot be pulled; using %s", best.Name(), c.Name()))
			return j.withCompilers(ctx, c, nil)
		}
	}
	return best, nil
}

// present reports whether the engine has an image.
func (j *job) present(ctx context.Context, ref string) (bool, error) {
	_, ok, err := j.b.engine.facts(ctx, ref)
	return ok, err
}

// available reports whether the engine has an image, after pulling it if necessary.
func (j *job) available(ctx context.Context, ref string) (bool, error) {
	ok, err := j.present(ctx, ref)
	if err != nil || !ok && j.b.missed(ref, time.Now(), j.req.Renew) {
		return false, err
	}
	if _, err = j.fetchBase(ctx, ref); cluster.KindOf(err) == cluster.KindBuildFailed {
		j.b.miss(ref, time.Now())
		return false, nil
	}
	return err == nil, err
}

// withCompilers checks that the build stage's image is available. If it is not, the slim image is used instead, which
// can build anything that needs no compiler.
func (j *job) withCompilers(ctx context.Context, c recipe.Base, err error) (recipe.Base, error) {
	if err != nil || c.Build == "" || c.Run == "" {
		return c, err
	}
	ok, err := j.available(ctx, c.Build)
	if err == nil && !ok {
		j.out.indented(fmt.Sprintf("%s was not found locally and cannot be pulled; building without compilers", c.Build))
		c.Build = c.Run
	}
	return c, err
}
