//go:build docker

package builder

import (
	"compress/gzip"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// TestFaultEngineImages runs these tests on containerd's store.
func newContainerdPuller(t *testing.T) *puller {
	if !strings.Contains(fixture.Docker(t, "info", "--format", "{{.DriverStatus}}"), "io.containerd.snapshotter") {
		t.Skip("Docker does not use containerd's image store")
	}
	return newPuller(t)
}

// pushTwin publishes an image whose layers Docker has unpacked from differently compressed blobs.
func (p *puller) pushTwin(repository string, triggers []string, archs ...string) (ref, pinned string) {
	push := func(name string, level int, triggers []string) {
		var images []testregistry.Image
		for _, arch := range archs {
			images = append(images, testregistry.Image{Arch: arch, Command: []string{"/app"}, GzipLevel: level,
				Files: map[string]string{"app": string(p.id) + repository + arch}, Triggers: triggers})
		}
		tagged, digest := p.registry.Push(name+":1", images...)
		ref, pinned = tagged, p.registry.Host+"/"+name+"@"+digest
		remove := exec.Command("docker", "rmi", ref, pinned)
		p.t.Cleanup(func() { _ = remove.Run() })
	}
	push("first/"+repository, gzip.NoCompression, nil)
	p.succeeds(Request{App: "first", Image: ref, Archs: archs})
	p.succeeds(Request{App: "first", Dir: p.from(ref)}) // BuildKit's cache now has the layer too
	push(repository, gzip.BestSpeed, triggers)
	return ref, pinned
}

func (p *puller) from(ref string) string {
	return fixture.Dir(p.t, map[string]string{"Dockerfile": "FROM " + ref + "\nCOPY Dockerfile /\n"})
}

// requireAllLayers asks Docker, and not the code under test, whether it has the layers of the image ref.
func requireAllLayers(t *testing.T, ref string) {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "image.tar")
	fixture.Docker(t, "save", "--output", archive, ref)
	files, err := exec.Command("tar", "-tf", archive).Output()
	if err != nil {
		t.Fatal(err)
	}
	var images []struct{ Layers []string }
	text, err := exec.Command("tar", "-xOf", archive, "manifest.json").Output()
	if err != nil || json.Unmarshal(text, &images) != nil || len(images) != 1 || len(images[0].Layers) == 0 {
		t.Fatalf("Docker exports %s with the manifest %q: %v", ref, text, err)
	}
	for _, layer := range images[0].Layers {
		if !strings.Contains(string(files), layer) {
			t.Fatalf("Docker lacks %s of %s", layer, ref)
		}
	}
}

func TestDockerIncompletePullIsDeployedForEachArchitecture(t *testing.T) {
	p := newContainerdPuller(t)
	both := []string{runtime.GOARCH, "riscv64"}
	ref, _ := p.pushTwin("private/app", []string{"RUN a trigger must not run"}, both...)
	res, log := p.succeeds(Request{App: "blog", Image: ref, Archs: both, Logins: p.login()})
	if res.Image.Arch != both[0] || !p.Has(t.Context(), res.Image) || len(res.Variants) != 1 || !p.Has(t.Context(), res.Variants[0]) {
		t.Errorf("got %+v and %+v\n%s", res.Image, res.Variants, log)
	}
	p.fails(Request{App: "other", Image: ref}, "it is private")
	if left := fixture.Docker(t, "images", "-q", namesOf(p.id)+"layers"); left != "" {
		t.Errorf("temporary images are left: %s", left)
	}
}

func TestDockerIncompleteLocalImageIsPulledAgain(t *testing.T) {
	p := newContainerdPuller(t)
	_, pinned := p.pushTwin("app", nil, runtime.GOARCH)
	p.pullUnrecorded(pinned)
	p.succeeds(Request{App: "blog", Image: pinned})
}

func TestDockerIncompleteBaseHasItsTriggersChecked(t *testing.T) {
	p := newContainerdPuller(t)
	ref, _ := p.pushTwin("app", []string{"ADD http://" + p.registry.Host + "/token /"}, runtime.GOARCH)
	if _, log, err := p.try(Request{App: "blog", Dir: p.from(ref)}); err == nil || !strings.Contains(err.Error(), "ADD") {
		t.Errorf("got %v\n%s", err, log)
	}
}

func TestDockerIncompleteImageWithoutAnIndexIsRepairedOnlyWithItsLogin(t *testing.T) {
	p := newContainerdPuller(t)
	ref, _ := p.pushTwin("private/app", nil, runtime.GOARCH)
	p.pullUnrecorded(ref)
	image, _, _ := p.engine.facts(t.Context(), ref)
	manifest, err := p.engine.incompleteManifest(t.Context(), image, "")
	if err != nil {
		t.Fatal(err)
	} else if manifest == "" {
		requireAllLayers(t, ref) // Docker 29.9 and later skip none, so there is nothing to repair
		return
	}
	anonymous := &job{b: p.Builder, out: newOutput(nil, 0, strings.NewReplacer())}
	if _, err := anonymous.completePull(t.Context(), ref, "", image); err == nil || !strings.Contains(err.Error(), "Docker skipped") {
		t.Errorf("without the login: %v", err)
	}
	single := repositoryName(ref) + "@" + manifest
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", single).Run() })
	p.succeeds(Request{App: "blog", Image: single, Logins: p.login()})
	requireAllLayers(t, ref)
}
