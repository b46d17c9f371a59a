package builder

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"time"

	"paas/builder/detect"
	"paas/builder/mask"
	"paas/builder/recipe"
	"paas/cluster"
)

// testStage is the stage of an app's own Dockerfile in which its tests run.
const testStage = "test"

// TestRequest asks for the image of the test step. The source must define one.
type TestRequest struct {
	// Local leaves the image in this host's engine instead of storing it in the registry, which is much faster.
	Local bool
}

// TestImage is what the test step runs.
type TestImage struct {
	// Image has no repository if it is only in this host's engine.
	Image   cluster.Image
	Process cluster.Process
	// Env has the defaults of the app's variables, new random secrets, and the variables of [test].
	Env map[string]cluster.Redacted
	// Masker is that of the build, for the output of the tests.
	Masker *mask.Masker
}

// testImage returns the image for the tests: a generated one, the stage "test" of the app's Dockerfile, or else its
// final stage. Its build gets the test variables, and of the app's config only the access to package registries. The
// released image serves if no config has gone into it. The result is nil if the tests cannot run.
func (j *job) testImage(ctx context.Context, released cluster.Image) (*TestImage, error) {
	settings := j.settings.Test()
	if j.found.Method == detect.MethodStatic && j.settings.Manifest.Test == nil {
		j.warn("app.json: scripts.test is not run, because the image of a static site has no programs")
		return nil, nil
	} else if j.found.Method == detect.MethodStatic {
		return nil, detect.Failed("test", "a static site without a build cannot have tests").
			Because("its image has no shell or other program").WithHint("remove [test], or add a package.json or a Dockerfile")
	}
	env, err := j.testEnv(settings)
	if err != nil {
		return nil, err
	}
	test := &TestImage{Image: released, Env: env, Masker: j.masker}
	facts := j.facts
	if j.recipe != nil || j.use.Stages[testStage] || len(j.config().args(nil, j.use.Args)) > 0 { // ENV may have copied an ARG
		j.step("Preparing the test image")
		if test.Image, facts, err = j.forTests(env).buildTestImage(ctx); err != nil {
			return nil, err
		}
	}
	test.Process = detect.OneOff(settings.Command, j.found.Method, facts)
	test.Process.MemoryBytes = settings.MemoryBytes
	test.Process.ReservedBytes = min(settings.MemoryBytes, cluster.DefaultMemoryBytes) // tests rarely need their limit
	return test, nil
}

func (j *job) testEnv(settings *detect.TestSettings) (map[string]cluster.Redacted, error) {
	env, err := j.settings.Env(nil) // draws other secrets than the release has
	if err != nil {
		return nil, err
	}
	if j.recipe != nil {
		for key, generator := range j.recipe.Secrets {
			env[key] = cmp.Or(env[key], recipe.NewSecret(generator))
		}
	}
	for _, key := range []string{"NODE_ENV", "RAILS_ENV", "RACK_ENV", "MIX_ENV", "APP_ENV"} {
		delete(env, key) // the default is for production, and the test image has its own
	}
	env["CI"] = "true"
	for key, value := range settings.Env {
		env[key] = cluster.Redacted(value)
	}
	return env, nil
}

// forTests returns a copy of j that builds the test image with the fixed values of env.
func (j *job) forTests(env map[string]cluster.Redacted) *job {
	t, manifest := *j, *j.settings.Manifest
	t.settings.Manifest, t.phases = &manifest, map[string]time.Duration{}
	if j.use.Stages[testStage] {
		manifest.Build.Target = testStage
	}
	t.req.Config = cluster.CloneConfig(j.config().registries())
	for key, value := range env {
		if detect.Public(key) || j.settings.Test().Env[key] != "" { // random values would defeat the cache
			t.req.Config[key] = value
		}
	}
	return &t
}

func (j *job) buildTestImage(ctx context.Context) (image cluster.Image, facts detect.ImageFacts, err error) {
	root, err := openApp(j.req.Dir, j.req.Folder, func(fs.FS, string) error { return nil })
	if err != nil {
		return image, facts, err
	}
	defer root.Close()
	spec, err := j.testSpec(ctx, root)
	if err != nil {
		return image, facts, err
	}
	spec.stages = j.stagesPrefix() + testStage
	err = j.withImage(ctx, time.Now(), spec, func(built detect.ImageFacts) (err error) {
		facts = built
		if !j.req.Test.Local {
			image, err = j.store(ctx, facts)
			return err
		}
		image = cluster.Image{Digest: facts.ID, SizeBytes: facts.SizeBytes, Arch: facts.Arch}
		return j.b.engine.tag(ctx, facts.ID, spec.stages)
	})
	return image, facts, err
}

func (j *job) testSpec(ctx context.Context, root *os.Root) (spec buildSpec, err error) {
	if j.recipe == nil {
		return j.ownSpec(ctx, root)
	}
	o := j.options
	o.Config = len(j.req.Config) > 0
	spec = buildSpec{dockerfile: generatedName, args: j.settings.Manifest.Build.Args, text: func(e Engine) recipe.Rendering {
		o.Classic = e == EngineClassic
		return j.recipe.RenderTest(o)
	}}
	if err := j.fetchStageImages(ctx, spec.text(EngineClassic).Text); err != nil {
		return spec, err
	}
	spec.context, err = j.generatedContext(ctx, root)
	return spec, err
}
