package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/builder/source"
	"paas/internal/docker"
)

// generatedName is the generated Dockerfile's name in the context.
const generatedName = ".paas.Dockerfile"

// maxRepairs limits the builds that follow a failed one.
const maxRepairs = 2

// generated builds the app with a generated Dockerfile, and again after each repair of its recipe.
func (j *job) generated(ctx context.Context, root *os.Root) (*Result, error) {
	if err := j.reviewPython(ctx, root); err != nil {
		return nil, err
	}
	result, failure := j.buildRecipe(ctx, root)
	for repairs := 0; failure != nil && repairs < maxRepairs; repairs++ {
		changed, err := j.repair(ctx, root, failure)
		if err != nil {
			return nil, err
		}
		if !changed {
			break
		}
		result, failure = j.buildRecipe(ctx, root)
	}
	if failure == nil && j.recipe.AdaptsDjango() {
		failure = j.reportDjango(ctx, result)
	}
	return result, failure
}

// repair changes the recipe after a failed build, and reports whether another build may succeed.
func (j *job) repair(ctx context.Context, root *os.Root, failure error) (changed bool, err error) {
	if ended, ok := errors.AsType[*engineError](failure); ok && ended.step != nil {
		if warning := j.recipe.UpdateCrate(strings.Join(ended.step.lines, "\n")); warning != "" {
			j.warn(warning)
			return true, nil
		}
	}
	return j.repairPython(ctx, root, failure)
}

// buildRecipe builds the app's recipe once.
func (j *job) buildRecipe(ctx context.Context, root *os.Root) (*Result, error) {
	r := j.recipe
	if ended := r.Release.Ended(time.Now()); ended != "" && j.first(ended) {
		j.warn(ended)
	}
	kind, err := j.b.engine.best(ctx, j.b.config.Engine, j.network())
	if err != nil {
		return nil, err
	}
	o, err := j.recipeOptions(ctx, r)
	if err != nil {
		return nil, err
	}
	o.GitHistory = j.hasHistory(root.FS())
	j.options, j.site = o, r.Site
	text := func(e Engine) recipe.Rendering {
		o.Classic = e == EngineClassic
		return r.Render(o)
	}
	if err := j.fetchStageImages(ctx, text(kind).Text); err != nil {
		return nil, err
	}
	j.out.detail("to see the generated Dockerfile, run: paas builds explain")
	rules := j.generatedRules(root, r)
	began := time.Now()
	t, err := j.generatedContext(ctx, root)
	if err != nil {
		return nil, err
	}
	result, err := j.buildAndFinish(ctx, began, buildSpec{
		context: t, dockerfile: generatedName, args: j.settings.Manifest.Build.Args, base: cmp.Or(o.SiteServer, o.Base.Run),
		text: func(e Engine) recipe.Rendering {
			generated := text(e)
			generated.Text += rules
			return generated
		},
		labels: map[string]string{docker.LabelGenerated: string(j.found.Method)},
	})
	if err := j.b.retries.record(j.req.Key, j.out.recent()); err != nil {
		j.b.logger.Warn("package retry not recorded", "app", j.req.App, "err", err)
	}
	if _, failed := errors.AsType[*engineError](err); failed && !j.recipe.Relocked() {
		if outdated := recipe.OutdatedLock(cmp.Or(j.workspace, root).FS(), j.out.recent()); outdated != nil {
			return nil, outdatedLockError{outdated}
		}
	}
	return result, err
}

// generatedContext lists the context of a generated Dockerfile.
func (j *job) generatedContext(ctx context.Context, root *os.Root) (*source.Context, error) {
	history := j.hasHistory(root.FS())
	skip := func(name string) bool { return name == ".git" && !history || name == generatedName }
	return source.List(ctx, cmp.Or(j.workspace, root), source.Spec{Dir: ".", Skip: skip}, j.b.config.Limits.Source)
}

// recipeOptions fetches a recipe's base images and returns the inputs of its Dockerfile.
func (j *job) recipeOptions(ctx context.Context, r *recipe.Recipe) (o recipe.Options, err error) {
	o = j.configOptions()
	if o.Retry, err = j.b.retries.token(j.req.Key); err != nil {
		return o, err
	}
	if o.Base, err = j.baseOf(ctx, r); err != nil {
		return o, err
	}
	if r.Site {
		o.SiteServer, err = j.ensureBase(ctx)
	}
	return o, err
}

// baseOf chooses a recipe's base images. If the requested version has no image, the error names the line that requests
// it.
func (j *job) baseOf(ctx context.Context, r *recipe.Recipe) (recipe.Base, error) {
	base, err := j.base(ctx, r.Bases)
	unknown := r.Release.Unknown
	switch {
	case unknown != nil && pullFailedWith(err, pullUnreachable, pullNotFound):
		return base, unknown.Because("image %s was not found locally and cannot be pulled", r.Bases[0].Name())
	case err != nil:
		return base, err
	}
	return j.withCompilers(ctx, base)
}

// fetchStageImages renews and records every image that a generated Dockerfile uses, also those of other stages than
// the language's.
func (j *job) fetchStageImages(ctx context.Context, text string) error {
	rules := detect.DockerfileRules{File: generatedName, Modern: true, Ours: func(string) bool { return false }}
	use, err := rules.Check([]byte(text))
	if err != nil {
		return err
	}
	for _, ref := range slices.Concat(use.Bases, use.Other) {
		if j.b.ours(ref) { // the static site server
			continue
		}
		if err := j.fetchOnce(ctx, ref); err != nil {
			return err
		}
		if err := j.recordBases(ctx, ref); err != nil {
			return err
		}
	}
	return nil
}

// base chooses among candidates, best first. If the registry is unreachable or lacks the best, it falls back to an
// image that the engine has. It does not after a rate limit, which must not change the app's version.
func (j *job) base(ctx context.Context, candidates []recipe.Base) (recipe.Base, error) {
	best := candidates[0]
	failed := j.fetchOnce(ctx, best.Name())
	if !pullFailedWith(failed, pullUnreachable, pullNotFound) {
		return best, failed
	}
	for _, c := range candidates[1:] {
		ok, err := j.present(ctx, c.Name())
		if err != nil {
			return c, err
		}
		if ok {
			if warning := fmt.Sprintf("base image %s was not found locally and cannot be pulled; using %s", best.Name(), c.Name()); j.first(warning) {
				j.warn(warning)
			}
			return c, nil
		}
	}
	return best, failed
}

// present reports whether the engine has an image.
func (j *job) present(ctx context.Context, ref string) (bool, error) {
	_, ok, err := j.b.engine.facts(ctx, ref)
	return ok, err
}

// fetchOnce is fetchBase, but does not wait again for a registry that was just unreachable.
func (j *job) fetchOnce(ctx context.Context, ref string) error {
	if _, ok := j.fetched[ref]; ok {
		return nil
	}
	if last, _ := errors.AsType[*pullError](j.b.recentPullError(ref, time.Now(), j.req.Renew)); last != nil && last.failure == pullUnreachable {
		if ok, err := j.present(ctx, ref); err != nil {
			return err
		} else if !ok {
			return j.pullFailed(ref, last)
		}
	}
	_, err := j.fetchBase(ctx, ref)
	return err
}

// withCompilers fetches the image of the build stage. Without a registry, Node and Python apps build in the slim image
// instead, which works unless a package has to be compiled.
func (j *job) withCompilers(ctx context.Context, c recipe.Base) (recipe.Base, error) {
	if c.Build == "" || c.Run == "" {
		return c, nil
	}
	err := j.fetchOnce(ctx, c.Build)
	optional := slices.Contains([]detect.Method{detect.MethodNode, detect.MethodPython, detect.MethodSite}, j.found.Method)
	if !optional || !pullFailedWith(err, pullUnreachable) {
		return c, err
	}
	if note := c.Build + " was not found locally and cannot be pulled; building without compilers"; j.first(note) {
		j.out.indented(note)
	}
	c.Build = c.Run
	return c, nil
}
