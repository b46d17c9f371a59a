package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/project/compose"
	"paas/server/deploy"
	"paas/store/command"
)

// declaringImages gives the images named db:… a VOLUME.
type declaringImages struct{ *stubImages }

func (s declaringImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	made, err := s.stubImages.Build(ctx, r)
	if err == nil && strings.HasPrefix(r.Image, "db:") {
		made.Volumes = []string{"/tmp", "/var/lib/db/data/"}
	}
	return made, err
}

func (h *host) mountsOfApp(app cluster.AppName) string {
	return fmt.Sprint(h.server.Store.State().MountSetOf(app).All)
}

func TestTheVolumeOfAnImageKeepsItsData(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWith(t, func(s *stubImages, _ builder.Config) (deploy.Images, error) { return declaringImages{s}, nil })
		wantKind(t, h.applySteps(h.translate("services: {many: {image: 'db:1', scale: 2}}"), 9), cluster.KindConflict, "volume_single")
		file := func(keys string) string {
			return "services: {many: {image: 'db:1', scale: 2, tmpfs: /var/lib/db/data}, db: {volumes: ['data:/var/lib/db'], " + keys + "}}"
		}
		h.apply(file("image: 'db:1'"))
		first := h.mountsOfApp("shop-db")
		if !strings.Contains(first, "main /var/lib/db/data}") || strings.Contains(first, "/tmp") {
			t.Fatalf("mounts: %s", first)
		}
		for _, keys := range []string{"image: 'db:1', environment: {A: b}", "image: 'other:1'", "image: 'db:2'"} {
			if h.apply(file(keys)); h.mountsOfApp("shop-db") != first {
				t.Errorf("with %s, the mounts %s became %s", keys, first, h.mountsOfApp("shop-db"))
			}
		}
		h.wantExportMatches()
		h.wantPlan(strings.Replace(file("image: 'db:2'"), "scale: 2, tmpfs: /var/lib/db/data", "scale: 1", 1), "at the image's VOLUME /var/lib/db/data, empty")

		// Without its volume, the service is like one that an older version has applied.
		for _, m := range h.server.Store.State().MountsOf("shop-db", cluster.ProcessMain) {
			if m.Volume.Name != "data" {
				detach := command.DetachVolume{By: h.server.By(t.Context()), App: "shop-db", Name: m.Volume.Name}
				if _, err := h.server.Store.Propose(t.Context(), detach); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		h.wantPlan(file("image: 'db:2'"), "a restart deletes its files", "!changes", "!refusals")
		h.wantPlan(file("image: 'db:3'"), "refusals", "would delete its files in /var/lib/db/data")
	})
}

// withDirectory returns a project with a mount. Its directory ./files has one file, unless content is "".
func (h *host) withDirectory(mount, content string) api.Project {
	h.t.Helper()
	dir := h.t.TempDir()
	err := os.Mkdir(filepath.Join(dir, "files"), 0o700)
	if err == nil && content != "" {
		err = os.WriteFile(filepath.Join(dir, "files", "a"), []byte(content), 0o600)
	}
	r, loadErr := compose.Load(h.t.Context(), compose.Options{Dir: dir, DefaultName: "shop", Lookup: func(string) (string, bool) { return "", false },
		Content: []byte("services: {app: {image: 'app:1', volumes: ['shared:/s:ro', '" + mount + "']}}")})
	if err != nil || loadErr != nil || len(r.Refusals) > 0 {
		h.t.Fatal(err, loadErr, r)
	}
	return r.Project
}

func TestALocalDirectoryIsNeverMountedEmptyOrOverData(t *testing.T) {
	const writable = "./files:/f"
	large := strings.Repeat("x", 2<<20)
	type step struct {
		mount, content, want string
		refused              bool
	}
	for name, steps := range map[string][]step{
		"seeded": {{writable, large, "limit of 1 MiB", true}, {writable, "one", "files at /f, with the local files", false},
			{writable, "two", "op:change,subject:files,text:/f/a", false}, {writable, large, "named volume files:/f", true}},
		"empty at first": {{writable, "", "files at /f, empty", false}, {writable, "local", "keeps its own data", false},
			{writable, large, "action:" + string(api.ActionKeep), false}},
		"copied at first": {{writable + ":ro", "one", "shared at /s, empty, read-only", false}, {writable, "one", "paas ps stop", true}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			h := newHost(t)
			for _, s := range steps {
				p := h.withDirectory(s.mount, s.content)
				_, plan := h.plan(p)
				if err := h.applySteps(p, 9); (err != nil) != s.refused || !strings.Contains(plan, s.want) {
					t.Fatalf("apply: %v; want %q in the plan: %s", err, s.want, plan)
				}
			}
			h.wantExportMatches()
		})
	}
}

func TestTheServerLimitsTheExpansionOfAProject(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		p := h.translate("services: {app: {image: x, environment: {A: '" + strings.Repeat("$SERVICE_PASSWORD_X ", 1000) + "'}}}")
		p.Services[0].Variables["SERVICE_PASSWORD_X"] = api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: 32,
			Value: cluster.Redacted(strings.Repeat("x", 1<<20))}
		_, err := h.client.PlanProject(t.Context(), p)
		wantKind(t, err, cluster.KindInvalid, "project")
	})
}

func TestTheVolumeOfAnImageReplacesNoOtherData(t *testing.T) {
	start := func(t *testing.T) *host {
		return newHostWith(t, func(s *stubImages, _ builder.Config) (deploy.Images, error) { return declaringImages{s}, nil })
	}
	const bare = "services: {db: {image: 'db:2', x-paas: {app: shop-db}}}"
	for _, image := range []string{"db:1", "other:1"} {
		runInBubble(t, "a removed mount of "+image, func(t *testing.T) {
			h := start(t)
			h.apply("services: {db: {image: '" + image + "', volumes: ['data:/var/lib/db/data']}}")
			before := h.mountsOfApp("shop-db")
			if wantKind(t, h.applySteps(h.translate(bare), 9), cluster.KindConflict, "data_move"); h.mountsOfApp("shop-db") != before {
				t.Error("the mounts have changed")
			}
		})
	}
	runInBubble(t, "a read-only directory", func(t *testing.T) {
		h := start(t)
		p := h.withDirectory("./files:/var/lib/db/data:ro", "config")
		p.Services[0].Image = "db:1"
		if err := h.applySteps(p, 9); err != nil || strings.Contains(h.mountsOfApp("shop-app"), "/var/lib") {
			t.Errorf("%v; mounts: %s", err, h.mountsOfApp("shop-app"))
		}
	})
	runInBubble(t, "that of a destroyed app", func(t *testing.T) {
		h := start(t)
		h.apply(bare)
		if err := h.client.DestroyApp(t.Context(), "shop-db", "shop-db"); err != nil {
			t.Fatal(err)
		}
		h.await("the app is gone", func() bool { _, err := h.server.Store.State().App("shop-db"); return err != nil })
		h.apply("name: own\nservices: {db: {x-paas: {app: shop-db, code: push}}}")
		token, err := h.client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-db"}})
		if err != nil {
			t.Fatal(err)
		}
		h.client = h.as(token.Text)
		wantKind(t, h.applySteps(h.translate("name: own\n"+bare), 9), cluster.KindForbidden, "volume_exists")
	})
}

func TestTheNamedVolumeOfADestroyedAppNeedsAClusterRole(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const file = "services: {a: {image: x, volumes: ['data:/data']}}"
		h := newHost(t)
		h.apply(file)
		if err := h.client.DestroyApp(t.Context(), "shop-a", "shop-a"); err != nil {
			t.Fatal(err)
		}
		h.apply("services: {a: {image: x}}")
		token, err := h.client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-a"}})
		if err != nil {
			t.Fatal(err)
		}
		request := api.ApplyService{Project: "shop", Service: h.translate(file).Services[0], IfRelease: 1}
		if _, err := h.as(token.Text).ApplyService(t.Context(), "shop-a", request, nil); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("a developer of the app got %v", err)
		}
		h.apply(file)
	})
}
