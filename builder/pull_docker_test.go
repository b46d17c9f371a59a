//go:build docker

package builder

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// puller is a builder next to a registry.
type puller struct {
	*harness
	t        *testing.T
	registry *testregistry.Registry
}

func newPuller(t *testing.T) *puller {
	t.Parallel()
	return &puller{newHarness(t, nil), t, testregistry.New(t)}
}

// push publishes an image that no other test has, for the given architectures or this machine's.
func (p *puller) push(name, version string, archs ...string) (ref, digest string) {
	var images []testregistry.Image
	for _, arch := range append(archs, runtime.GOARCH)[:max(1, len(archs))] {
		images = append(images, testregistry.Image{Arch: arch, Command: []string{"/" + version},
			Files: map[string]string{"version": string(p.id) + name + version + arch}, Volumes: []string{"/data"}})
	}
	ref, digest = p.registry.Push(name, images...)
	repository, _, _ := strings.Cut(name, ":")
	p.t.Cleanup(func() { _ = exec.Command("docker", "rmi", ref, p.registry.Host+"/"+repository+"@"+digest).Run() })
	return ref, digest
}

func (p *puller) login() []Login {
	return []Login{{cluster.Registry(p.registry.Host), testregistry.Username, testregistry.Password}}
}

func (p *puller) try(req Request) (*Result, string, error) {
	var log bytes.Buffer
	req.Log = &log
	res, err := p.Build(p.t.Context(), req)
	return res, log.String(), err
}

func (p *puller) succeeds(req Request) (*Result, string) {
	p.t.Helper()
	res, log, err := p.try(req)
	if err != nil {
		p.t.Fatalf("%v\n%s", err, log)
	}
	return res, log
}

// fails demands an error whose message or hint has want.
func (p *puller) fails(req Request, want string) {
	p.t.Helper()
	_, log, err := p.try(req)
	if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Message+e.Hint, want) {
		p.t.Errorf("%s%s: got %v, want %q\n%s", req.Image, req.Dir, err, want, log)
	}
}

func TestDockerPrebuiltImageFollowsItsTag(t *testing.T) {
	p := newPuller(t)
	ref, _ := p.push("app:latest", "one")
	req := Request{App: "blog", Image: ref}
	first, _ := p.succeeds(req)
	if !slices.Equal(first.Volumes, []string{"/data"}) {
		t.Errorf("volumes: %q", first.Volumes)
	}
	p.push("app:latest", "two")
	second, _ := p.succeeds(req)
	if second.Image == first.Image {
		t.Error("the tag has moved, and the old image was released")
	}
	p.fails(Request{App: "blog", Image: p.registry.Host + "/app:none"}, "is not in its registry")

	p.registry.SetRateLimited(true)
	p.fails(req, "rate limit")
	if _, log := p.succeeds(Request{App: "db", Image: ref, AcceptStale: true}); !strings.Contains(log, "may be outdated") {
		t.Errorf("no warning for a database:\n%s", log)
	}
	p.registry.Close()
	if res, log := p.succeeds(req); res.Image != second.Image || !strings.Contains(log, "may be outdated") {
		t.Errorf("without the registry: %v\n%s", res.Image, log)
	}
}

func TestDockerPullsUseTheExchangedLogin(t *testing.T) {
	p := newPuller(t)
	ref, _ := p.push("private/app:1", "one")
	var failure error
	req := Request{App: "blog", Image: ref, Logins: []Login{{cluster.Registry(p.registry.Host), "KEY", "secret"}},
		ExchangeLogin: func(context.Context, Login) (Login, error) { return p.login()[0], failure }}
	p.succeeds(req)
	failure = cluster.Errorf(cluster.KindUnavailable, "registry_login", "down")
	if _, log := p.succeeds(req); !strings.Contains(log, "may be outdated") {
		t.Errorf("no warning without a token:\n%s", log)
	}
	failure = cluster.Conflict("registry_login", "revoked")
	p.fails(req, "as user KEY")
}

func TestDockerPrivateImagesNeedTheAppsLogin(t *testing.T) {
	p := newPuller(t)
	ref, _ := p.push("private/app:1", "one")
	tool, _ := p.push("private/tool:1", "one")
	from := fixture.Dir(t, map[string]string{"Dockerfile": "FROM " + ref + "\nCOPY --from=" + tool + " /version /tool\n"})
	p.fails(Request{App: "blog", Image: ref}, "paas registry login "+p.registry.Host)

	wrong := p.login()[0]
	wrong.Password = "wrong"
	if err := p.CheckLogin(t.Context(), wrong); cluster.KindOf(err) != cluster.KindConflict || !strings.Contains(err.Error(), "incorrect username") {
		t.Errorf("wrong password: %v", err)
	}
	if err := p.CheckLogin(t.Context(), p.login()[0]); err != nil {
		t.Fatal(err)
	}
	p.fails(Request{App: "blog", Image: ref, Logins: []Login{wrong}}, "as user ci")
	p.succeeds(Request{App: "blog", Image: ref, Logins: p.login()})
	if _, log := p.succeeds(Request{App: "blog", Dir: from, Logins: p.login()}); strings.Contains(log, testregistry.Password) {
		t.Errorf("the log has the password:\n%s", log)
	}

	// The engine has both images now, which must not help another app, with or without the registry.
	id := fixture.Docker(t, "inspect", "-f", "{{.Id}}", ref)
	elsewhere := p.login()[0]
	elsewhere.Registry += "/elsewhere"
	copies := fixture.Dir(t, map[string]string{"Dockerfile": "FROM busybox\nCOPY --from=" + tool + " /version /tool\n"})
	for _, stop := range []func(){func() {}, p.registry.Close} {
		stop()
		for _, req := range []Request{{Image: ref}, {Dir: from}, {Dir: copies}, {Image: ref, Logins: []Login{wrong}},
			{Dir: from, Logins: []Login{elsewhere}}} {
			req.App = "other"
			p.fails(req, "image "+p.registry.Host+"/private/")
		}
	}
	if local, err := (&job{b: p.Builder}).localImage(t.Context(), id); err != nil || local.ID != "" {
		t.Errorf("another app may use the image by its ID: %v", err)
	}
	p.succeeds(Request{App: "blog", Image: ref, Logins: p.login()})
}

func TestDockerInterruptedPullLeavesAPrivateImageClosed(t *testing.T) {
	p := newPuller(t)
	ref, _ := p.push("private/app:1", "one")
	owner := Request{App: "blog", Image: ref, Logins: p.login()}
	if _, err := (&job{b: p.Builder, req: owner}).beginPull(ref); err != nil {
		t.Fatal(err)
	}
	p.pullUnrecorded(ref)
	p.fails(Request{App: "other", Image: ref}, "it is private")
	p.succeeds(owner)
	p.fails(Request{App: "other", Image: ref}, "it is private")
}

// pullUnrecorded pulls as docker login and docker pull would.
func (p *puller) pullUnrecorded(ref string) {
	if _, err := p.engine.negotiate(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	if err := p.engine.pull(p.t.Context(), ref, "", p.login()[0], newOutput(nil, 0, strings.NewReplacer())); err != nil {
		p.t.Fatal(err)
	}
}

func TestDockerImageThatWasPulledByHandNeedsNoLogin(t *testing.T) {
	p := newPuller(t)
	ref, _ := p.push("private/app:1", "one")
	p.pullUnrecorded(ref)
	if _, log := p.succeeds(Request{App: "blog", Image: ref, Archs: []string{runtime.GOARCH, "riscv64"}}); !strings.Contains(log, "may be outdated") {
		t.Errorf("no warning:\n%s", log)
	}
}

func TestDockerPrebuiltImageIsStoredForEachArchitecture(t *testing.T) {
	p := newPuller(t)
	const foreign = "riscv64"
	both := []string{runtime.GOARCH, foreign}
	ref, digest := p.push("multi:1", "one", both...)
	for _, image := range []string{ref, ref, p.registry.Host + "/multi@" + digest} {
		res, log := p.succeeds(Request{App: "blog", Image: image, Archs: both})
		if res.Image.Arch != runtime.GOARCH || len(res.Variants) != 1 || res.Variants[0].Arch != foreign ||
			res.Variants[0].Digest == res.Image.Digest || !p.Has(t.Context(), res.Variants[0]) {
			t.Fatalf("%s: got %+v and %+v\n%s", image, res.Image, res.Variants, log)
		}
		if arch := fixture.Docker(t, "inspect", "-f", "{{.Architecture}}", ref); arch != runtime.GOARCH {
			t.Errorf("the engine's tag is left at %s", arch)
		}
	}
	native, _ := p.push("native:1", "one")
	if res, _ := p.succeeds(Request{App: "blog", Image: native, Archs: both}); len(res.Variants) > 0 {
		t.Errorf("variants of an image for one architecture: %+v", res.Variants)
	}
	other, _ := p.push("foreign:1", "one", foreign)
	p.fails(Request{App: "blog", Image: other}, "not available for this architecture")
	if res, _ := p.succeeds(Request{App: "blog", Image: other, Archs: []string{foreign}}); res.Image.Arch != foreign {
		t.Errorf("got %+v", res.Image)
	}
}

func TestDockerBuildGetsTheCommitAndExplainsLinks(t *testing.T) {
	p := newPuller(t)
	dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM busybox\nARG SOURCE_VERSION\n" +
		"RUN echo \"at $SOURCE_VERSION: cannot resolve $(echo db).internal\"; exit 1\n"})
	_, log, err := p.try(Request{App: "blog", Dir: dir, Commit: "4f2c9e1", LinkHosts: []string{"db.internal"}})
	if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Hint, "release command") || !strings.Contains(log, "at 4f2c9e1") {
		t.Errorf("got %v\n%s", err, log)
	}
}
