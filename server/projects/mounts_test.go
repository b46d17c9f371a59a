package projects_test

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
	"paas/server/servertest"
	"paas/store/command"
)

// declaringImages gives the images named db:… a VOLUME.
type declaringImages struct{ *servertest.StubImages }

func (s declaringImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	made, err := s.StubImages.Build(ctx, r)
	if err == nil && strings.HasPrefix(r.Image, "db:") {
		made.Volumes = []string{"/tmp", "/var/lib/db/data/"}
	}
	return made, err
}

func mountsOfApp(h *servertest.Host, app cluster.AppName) string {
	return fmt.Sprint(h.Server.Store.State().MountSetOf(app).All)
}

func TestTheVolumeOfAnImageKeepsItsData(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWith(t, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) {
			return declaringImages{s}, nil
		})
		servertest.WantKind(t, h.ApplySteps(h.Translate("services: {many: {image: 'db:1', scale: 2}}"), 9), cluster.KindConflict, "volume_single")
		file := func(keys string) string {
			return "services: {many: {image: 'db:1', scale: 2, tmpfs: /var/lib/db/data}, db: {volumes: ['data:/var/lib/db'], " + keys + "}}"
		}
		h.Apply(file("image: 'db:1'"))
		first := mountsOfApp(h, "shop-db")
		if !strings.Contains(first, "main /var/lib/db/data}") || strings.Contains(first, "/tmp") {
			t.Fatalf("mounts: %s", first)
		}
		for _, keys := range []string{"image: 'db:1', environment: {A: b}", "image: 'other:1'", "image: 'db:2'"} {
			h.Apply(file(keys))
			if mountsOfApp(h, "shop-db") != first {
				t.Errorf("with %s, the mounts %s became %s", keys, first, mountsOfApp(h, "shop-db"))
			}
		}
		h.WantExportMatches()
		h.WantPlan(strings.Replace(file("image: 'db:2'"), "scale: 2, tmpfs: /var/lib/db/data", "scale: 1", 1), "at the image's VOLUME /var/lib/db/data, empty")

		// Without its volume, the service is like one that an older version has applied.
		for _, m := range h.Server.Store.State().MountsOf("shop-db", cluster.ProcessMain) {
			if m.Volume.Name != "data" {
				detach := command.DetachVolume{By: h.Server.By(t.Context()), App: "shop-db", Name: m.Volume.Name}
				if _, err := h.Server.Store.Propose(t.Context(), detach); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		h.WantPlan(file("image: 'db:2'"), "a restart deletes its files", "!changes", "!refusals")
		h.WantPlan(file("image: 'db:3'"), "refusals", "would delete its files in /var/lib/db/data")
	})
}

// withDirectory returns a project with a mount. Its directory ./files has one file, unless content is "".
func withDirectory(h *servertest.Host, mount, content string) api.Project {
	h.T.Helper()
	dir := h.T.TempDir()
	err := os.Mkdir(filepath.Join(dir, "files"), 0o700)
	if err == nil && content != "" {
		err = os.WriteFile(filepath.Join(dir, "files", "a"), []byte(content), 0o600)
	}
	r, loadErr := compose.Load(h.T.Context(), compose.Options{Dir: dir, DefaultName: "shop", Lookup: func(string) (string, bool) { return "", false },
		Content: []byte("services: {app: {image: 'app:1', volumes: ['shared:/s:ro', '" + mount + "']}}")})
	if err != nil || loadErr != nil || len(r.Refusals) > 0 {
		h.T.Fatal(err, loadErr, r)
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
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h := servertest.NewHost(t)
			for _, s := range steps {
				p := withDirectory(h, s.mount, s.content)
				_, plan := h.Plan(p)
				if err := h.ApplySteps(p, 9); (err != nil) != s.refused || !strings.Contains(plan, s.want) {
					t.Fatalf("apply: %v; want %q in the plan: %s", err, s.want, plan)
				}
			}
			h.WantExportMatches()
		})
	}
}

func TestTheServerLimitsTheExpansionOfAProject(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		p := h.Translate("services: {app: {image: x, environment: {A: '" + strings.Repeat("$SERVICE_PASSWORD_X ", 1000) + "'}}}")
		p.Services[0].Variables["SERVICE_PASSWORD_X"] = api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: 32,
			Value: cluster.Redacted(strings.Repeat("x", 1<<20))}
		_, err := h.Client.PlanProject(t.Context(), p)
		servertest.WantKind(t, err, cluster.KindInvalid, "project")
	})
}

func TestTheVolumeOfAnImageReplacesNoOtherData(t *testing.T) {
	start := func(t *testing.T) *servertest.Host {
		return servertest.NewHostWith(t, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) {
			return declaringImages{s}, nil
		})
	}
	const bare = "services: {db: {image: 'db:2', x-paas: {app: shop-db}}}"
	for _, image := range []string{"db:1", "other:1"} {
		servertest.RunInBubble(t, "a removed mount of "+image, func(t *testing.T) {
			h := start(t)
			h.Apply("services: {db: {image: '" + image + "', volumes: ['data:/var/lib/db/data']}}")
			before := mountsOfApp(h, "shop-db")
			servertest.WantKind(t, h.ApplySteps(h.Translate(bare), 9), cluster.KindConflict, "data_move")
			if mountsOfApp(h, "shop-db") != before {
				t.Error("the mounts have changed")
			}
		})
	}
	servertest.RunInBubble(t, "a read-only directory", func(t *testing.T) {
		h := start(t)
		p := withDirectory(h, "./files:/var/lib/db/data:ro", "config")
		p.Services[0].Image = "db:1"
		if err := h.ApplySteps(p, 9); err != nil || strings.Contains(mountsOfApp(h, "shop-app"), "/var/lib") {
			t.Errorf("%v; mounts: %s", err, mountsOfApp(h, "shop-app"))
		}
	})
	servertest.RunInBubble(t, "that of a destroyed app", func(t *testing.T) {
		h := start(t)
		h.Apply(bare)
		if err := h.Client.DestroyApp(t.Context(), "shop-db", "shop-db"); err != nil {
			t.Fatal(err)
		}
		h.Await("the app is gone", func() bool { _, err := h.Server.Store.State().App("shop-db"); return err != nil })
		h.Apply("name: own\nservices: {db: {x-paas: {app: shop-db, code: push}}}")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-db"}})
		if err != nil {
			t.Fatal(err)
		}
		h.Client = h.As(token.Text)
		servertest.WantKind(t, h.ApplySteps(h.Translate("name: own\n"+bare), 9), cluster.KindForbidden, "volume_exists")
	})
}

func TestTheNamedVolumeOfADestroyedAppNeedsAClusterRole(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = "services: {a: {image: x, volumes: ['data:/data']}}"
		h := servertest.NewHost(t)
		h.Apply(file)
		if err := h.Client.DestroyApp(t.Context(), "shop-a", "shop-a"); err != nil {
			t.Fatal(err)
		}
		h.Apply("services: {a: {image: x}}")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-a"}})
		if err != nil {
			t.Fatal(err)
		}
		request := api.ApplyService{Project: "shop", Service: h.Translate(file).Services[0], IfRelease: 1}
		if _, err := h.As(token.Text).ApplyService(t.Context(), "shop-a", request, nil); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("a developer of the app got %v", err)
		}
		h.Apply(file)
	})
}
