//go:build docker

package builder

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"paas/builder/cachekey"
	"paas/builder/source"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/fixture"
)

const (
	// stamp prints another line each time that its step runs.
	stamp      = "cat /proc/sys/kernel/random/uuid"
	saveSecret = "(" + stamp + "; cat /run/secrets/TOKEN; true) >/out\n"
	secretStep = "RUN --mount=type=secret,id=TOKEN " + saveSecret
)

func withToken(app cluster.AppName, token cluster.Redacted) Request {
	return Request{App: app, Config: map[string]cluster.Redacted{"TOKEN": token}}
}

func dockerfileTree(t *testing.T, text string) string {
	return fixture.Dir(t, map[string]string{"Dockerfile": text + "CMD [\"true\"]\n"})
}

// imageOf builds a tree, and returns the image's name.
func (h *harness) imageOf(t *testing.T, req Request, dir string) string {
	t.Helper()
	req.Dir = dir
	if req.Log == nil {
		req.Log = t.Output()
	}
	res, err := h.Build(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if res.Test != nil {
		return res.Test.Image.Digest
	}
	return h.Endpoint().Address + "/" + res.Image.Repository + "@" + res.Image.Digest
}

func (h *harness) readFile(t *testing.T, image, path string) string {
	t.Helper()
	files := &imageFiles{engine: h.engine, image: image}
	defer files.close(t.Context())
	data, err := files.Read(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestDockerEachAppAndForkGetsItsOwnSecrets(t *testing.T) {
	h := newHarness(t, nil)
	base := "paas-test/onbuild:" + identity.NewID()
	h.buildDirectly(t, base, "FROM busybox\nONBUILD "+secretStep, nil)
	trees := map[string]string{
		"mount":         dockerfileTree(t, "FROM busybox AS b\n"+secretStep+"FROM busybox\nCOPY --from=b /out /out\n"),
		"continuation":  dockerfileTree(t, "FROM busybox\nrun\\\n# x\n --mount=id=TOKEN,Type=\"sec\\\nret\" "+saveSecret),
		"split keyword": dockerfileTree(t, "FROM busybox\nR\\\n"+secretStep[1:]),
		"base trigger":  dockerfileTree(t, "FROM "+base+"\n"),
		"test stage": fixture.Dir(t, map[string]string{"paas.toml": "[test]\ncommand = \"true\"\n", "Dockerfile": "FROM busybox AS test\n" +
			strings.ReplaceAll(secretStep, "TOKEN", "NPM_TOKEN") + "FROM busybox\nCMD [\"true\"]\n"}),
		"generated": fixture.Dir(t, map[string]string{"index.js": "",
			"package.json": `{"engines": {"node": "20"}, "scripts": {"build": "(` + stamp + `; printf %s $TOKEN) >out"}}`}),
	}
	if h.engine.modern() {
		trees["here-document"] = dockerfileTree(t, "FROM busybox\nRUN --mount=type=secret,id=TOKEN <<E\n"+saveSecret+"E\n")
		trees["variable"] = dockerfileTree(t, "FROM busybox\nENV T=secret\nRUN --mount=type=$T,id=TOKEN "+saveSecret)
		trees["stage trigger"] = dockerfileTree(t, "FROM busybox AS b\nONBUILD "+secretStep+"FROM b\n")
	}
	for name, dir := range trees {
		t.Run(name, func(t *testing.T) {
			build := func(req Request) string {
				path := "/out"
				if name == "generated" {
					path = "/app/out"
				} else if name == "test stage" {
					req.Test, req.Config["NPM_TOKEN"] = &TestRequest{Local: true}, req.Config["TOKEN"]
				}
				return h.readFile(t, h.imageOf(t, req, dir), path)
			}
			seen := map[string]bool{}
			fork := Request{App: "prod-pr-1", Config: map[string]cluster.Redacted{}}
			for _, req := range []Request{withToken("prod", "one"), withToken("blog", "two"), fork, withToken("blog", "one")} {
				out := build(req)
				if _, token, _ := strings.Cut(out, "\n"); token != req.Config["TOKEN"].Reveal() || seen[out] {
					t.Errorf("%s got %q after %v", req.App, out, seen)
				}
				seen[out] = true
			}
			renamed := withToken("shop", "one")
			renamed.Key = "prod"
			if !seen[build(renamed)] {
				t.Error("an unchanged rebuild after a rename was not cached")
			}
		})
	}
}

// buildDirectly builds without cache keys, as older versions did.
func (h *harness) buildDirectly(t *testing.T, tag, text string, config buildConfig) {
	t.Helper()
	if _, err := h.engine.negotiate(t.Context()); err != nil {
		t.Fatal(err)
	}
	s := buildSpec{dockerfile: "Dockerfile", tag: tag, config: config, context: &source.Context{},
		hosts: h.engine.hosts(t.Context()), sent: func() {}}
	s.context.Add(s.dockerfile, []byte(text+"CMD [\"true\"]\n"))
	if _, err := h.engine.buildKit(t.Context(), s, newOutput(t.Output(), 1<<20, config.masker())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { fixture.Docker(t, "rmi", tag) })
}

func TestDockerLayersOfOlderVersionsAreNotReused(t *testing.T) {
	h := newHarness(t, nil)
	text, old := "FROM busybox\nRUN "+stamp+" >/plain\n"+secretStep, "paas-test/old:"+identity.NewID()
	h.buildDirectly(t, old, text, buildConfig{"TOKEN": "one"})
	h.buildDirectly(t, old+"-2", text, nil)
	if !strings.HasSuffix(h.readFile(t, old+"-2", "/out"), "one") {
		t.Fatal("the engine has not cached the old layer")
	}
	for _, req := range []Request{withToken("prod", "one"), {App: "blog"}} {
		image := h.imageOf(t, req, dockerfileTree(t, text))
		for _, path := range []string{"/plain", "/out"} {
			if h.readFile(t, image, path) == h.readFile(t, old, path) {
				t.Errorf("%s got the old %s", req.App, path)
			}
		}
	}
}

func TestDockerCacheKeysAreHiddenAndCannotBeReplayed(t *testing.T) {
	h := newHarness(t, nil)
	var log bytes.Buffer
	req := withToken("prod", "one")
	req.Key, req.Log = "prod", &log
	first := "FROM busybox\nRUN " + stamp + " >/plain\n"
	text := first + secretStep + "COPY . /src\nRUN --mount=type=secret,id=TOKEN (env; ls -a /run/secrets; cat /proc/mounts /etc/hosts /src/*) >/seen\n"
	prod := h.imageOf(t, req, dockerfileTree(t, text))
	key := (&job{b: h.Builder, req: req}).cacheKey("steps", cachekey.Config)
	visible := log.String() + h.readFile(t, prod, "/seen") + fixture.Docker(t, "history", "--no-trunc", prod) + fixture.Docker(t, "inspect", prod)
	if strings.Contains(visible, key) || !strings.Contains(visible, text) {
		t.Errorf("the key is visible, or the copied Dockerfile has changed:\n%s", visible)
	}
	replay, _ := cachekey.Build{Dockerfile: []byte(first + secretStep)}.Mark(func(cachekey.Scope) string { return key })
	blog := h.imageOf(t, Request{App: "blog"}, dockerfileTree(t, string(replay)))
	if strings.HasSuffix(h.readFile(t, blog, "/out"), "one") {
		t.Error("another app got the layer with its key")
	}
	if h.readFile(t, blog, "/plain") != h.readFile(t, prod, "/plain") {
		t.Error("a step without secrets is not shared")
	}
	if _, _, err := h.buildDir(t, dockerfileTree(t, first+secretStep+"NONSENSE x\n")); !strings.Contains(fmt.Sprint(err), "line 4") {
		t.Errorf("want an error in line 4: %v", err)
	}
}

func TestDockerLayersWithArgumentsStayInTheirApp(t *testing.T) {
	for _, engine := range []Engine{EngineBuildKit, EngineClassic} {
		h := newHarness(t, func(c *Config) { c.Engine = engine })
		dir := dockerfileTree(t, "FROM busybox\nARG TOKEN\nRUN "+stamp+" >/out\n")
		for _, name := range []string{"TOKEN", "HTTP_PROXY"} {
			build := func(app cluster.AppName) string {
				service := &Service{Dockerfile: "Dockerfile", Args: map[string]string{name: "one"}}
				return h.readFile(t, h.imageOf(t, Request{App: app, Service: service}, dir), "/out")
			}
			if prod, blog, again := build("prod"), build("blog"), build("prod"); prod == blog || prod != again {
				t.Errorf("%s with %s: prod got %q, blog %q, and prod again %q", engine, name, prod, blog, again)
			}
		}
	}
}

func TestDockerRecreatedAppGetsNothingOfItsPredecessor(t *testing.T) {
	h := newHarness(t, nil)
	dir := dockerfileTree(t, "FROM busybox\nRUN --mount=type=cache,id=own,target=/c "+stamp+" >>/c/all && cp /c/all /out\n")
	old, req := h.imageOf(t, Request{App: "wiki"}, dir), Request{App: "wiki", Key: "wiki_9"}
	if strings.Contains(h.readFile(t, h.imageOf(t, req, dir), "/out"), h.readFile(t, old, "/out")) {
		t.Error("it got the old cache")
	}
	for _, req.Image = range []string{old, fixture.Docker(t, "inspect", "-f", "{{.Id}}", old)} {
		if _, err := h.Build(t.Context(), req); !strings.Contains(fmt.Sprint(err), "may not use image") {
			t.Errorf("%s: %v", req.Image, err)
		}
	}
}

func TestDockerReservedArgumentsAreRefusedFromEveryOrigin(t *testing.T) {
	h := newHarness(t, nil)
	dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM busybox\nARG BUILDKIT_SYNTAX\nFROM busybox AS test\nCMD [\"true\"]\n",
		"paas.toml": "[test]\ncommand = \"true\"\nenv = { BUILDKIT_SYNTAX = \"busybox\" }\n"})
	for origin, req := range map[string]Request{
		"variable": {Config: map[string]cluster.Redacted{"BUILDKIT_SYNTAX": "busybox"}},
		"Compose":  {Service: &Service{Dockerfile: "Dockerfile", Args: map[string]string{cacheSpaceArg: "x"}}},
		"tests":    {Test: &TestRequest{Local: true}},
	} {
		req.App, req.Dir = "blog", dir
		if _, err := h.Build(t.Context(), req); !strings.Contains(fmt.Sprint(err), "is reserved") {
			t.Errorf("%s: %v", origin, err)
		}
	}
	h.imageOf(t, Request{App: "blog", Service: &Service{Dockerfile: "Dockerfile", Args: map[string]string{"BUILDKIT_INLINE_CACHE": "1"}}}, dir)
}

func TestDockerBaseIsCheckedWithTheArgumentsOfTheBuild(t *testing.T) {
	h := newHarness(t, nil)
	other := h.imageOf(t, Request{App: "prod"}, dockerfileTree(t, "FROM busybox\n"))
	req := withToken("blog", "busybox") // no stage declares it, so the engine uses the default
	req.Dir, req.Keys = dockerfileTree(t, "ARG TOKEN="+other+"\nFROM $TOKEN\n"), map[string]bool{"TOKEN": true}
	if _, err := h.Build(t.Context(), req); !strings.Contains(fmt.Sprint(err), "may not use image") {
		t.Error(err)
	}
}

func TestDockerFailuresAndLogsMaskVariablesAndArguments(t *testing.T) {
	const secret = "marker-of-the-app"
	for _, engine := range []Engine{EngineBuildKit, EngineClassic} {
		h := newHarness(t, func(c *Config) { c.Engine = engine })
		service := &Service{Dockerfile: "Dockerfile", Args: map[string]string{"TOKEN": secret}}
		for _, req := range []Request{withToken("blog", secret), {App: "shop", Service: service}} {
			var log bytes.Buffer
			req.Log, req.Dir = &log, dockerfileTree(t, "FROM busybox\nARG TOKEN\nRUN echo $TOKEN\nCOPY $TOKEN /\n")
			_, err := h.Build(t.Context(), req)
			if text := fmt.Sprint(err); !strings.Contains(text, "••••••") || strings.Contains(text+log.String(), secret) {
				t.Errorf("%s, %s: %v\n%s", engine, req.App, err, &log)
			}
		}
	}
}

func TestDockerRecordedBasesMaskOnlyCredentials(t *testing.T) {
	h := newHarness(t, nil)
	for name, want := range map[string]string{"BASE": "busybox:latest", "TOKEN": "••••••"} {
		res, err := h.Build(t.Context(), Request{App: "blog", Dir: dockerfileTree(t, "ARG "+name+"\nFROM $"+name+"\n"),
			Service: &Service{Dockerfile: "Dockerfile", Args: map[string]string{name: "busybox:latest"}}})
		if err != nil || res.Bases[0].Name != want {
			t.Errorf("%s: got %+v, %v", name, res, err)
		}
	}
}

func TestDockerCopyFromARefusedRegistryIsNotUsed(t *testing.T) {
	p := newPuller(t)
	ref, digest := p.push("app:1", "one")
	p.succeeds(Request{App: "prod", Image: ref})
	refuse := func(context.Context, string) error { return errors.New("it is on the server") }
	for _, req := range []Request{{Image: ref}, {Image: p.registry.Host + "/app@" + digest},
		{Dir: dockerfileTree(t, "FROM "+ref+"\n")}, {Dir: dockerfileTree(t, "FROM scratch\nCOPY --from="+ref+" / /\n")}} {
		req.App, req.CheckRegistry = "blog", refuse
		p.fails(req, "an owner can allow it")
	}
}
