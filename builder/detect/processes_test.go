package detect

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// describe parses what a tree says about itself.
func describe(t *testing.T, manifest, procfile, appJSON string) Settings {
	t.Helper()
	files := map[string]string{}
	for name, text := range map[string]string{ManifestFile: manifest, ProcFile: procfile, AppJSONFile: appJSON} {
		if text != "" {
			files[name] = text
		}
	}
	s, err := Read(fixture.FS(files))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func process(change func(*cluster.Process)) cluster.Process {
	p := cluster.Process{MemoryBytes: cluster.DefaultMemoryBytes, CPUMilli: cluster.DefaultCPUMilli, StopGrace: cluster.DefaultStopGrace}
	change(&p)
	return p
}

func web(change func(*cluster.Process)) cluster.Process {
	return process(func(p *cluster.Process) {
		p.Port, p.Check.Kind = cluster.DefaultPort, cluster.CheckTCP
		change(p)
	})
}

func TestProcesses(t *testing.T) {
	image := ImageFacts{Command: []string{"/app"}}
	asIs := func(*cluster.Process) {}
	for name, c := range map[string]struct {
		manifest, procfile, appJSON string
		method                      Method
		image                       ImageFacts
		want                        map[cluster.ProcessType]cluster.Process
	}{
		"image alone":     {image: image, want: map[cluster.ProcessType]cluster.Process{"web": web(asIs)}},
		"entrypoint only": {image: ImageFacts{Entrypoint: []string{"/app"}}, want: map[cluster.ProcessType]cluster.Process{"web": web(asIs)}},
		"exposed port": {image: ImageFacts{Command: []string{"/app"}, Ports: []int{3000}},
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Port = 3000 })}},
		"two exposed ports": {image: ImageFacts{Command: []string{"/app"}, Ports: []int{80, 443}}, want: map[cluster.ProcessType]cluster.Process{"web": web(asIs)}},
		"procfile": {procfile: "web: serve\nworker: work --fast\nrelease: migrate $X\n", image: image, want: map[cluster.ProcessType]cluster.Process{
			"web":     web(func(p *cluster.Process) { p.Command = []string{"serve"} }),
			"worker":  process(func(p *cluster.Process) { p.Command = []string{"work", "--fast"} }),
			"release": process(func(p *cluster.Process) { p.Command = []string{"/bin/sh", "-c", "exec migrate $X"} }),
		}},
		"procfile without web": {procfile: "worker: work\n", image: image, want: map[cluster.ProcessType]cluster.Process{
			"worker": process(func(p *cluster.Process) { p.Command = []string{"work"} })}},
		"paas.toml adds to the image": {manifest: "[processes]\nworker = \"work\"\n", image: image, want: map[cluster.ProcessType]cluster.Process{
			"web": web(asIs), "worker": process(func(p *cluster.Process) { p.Command = []string{"work"} })}},
		"paas.toml over procfile over app.json": {
			manifest: "[process.web]\ncommand = \"mine\"\nport = 99\nmemory = \"1G\"\ncpu = 2\nstop_grace = \"5s\"\ncheck = { path = \"/up\", boot = \"2m\" }\n",
			procfile: "web: theirs\n", appJSON: `{"healthchecks":{"web":[{"path":"/app.json"}]}}`, image: ImageFacts{Ports: []int{3000}},
			want: map[cluster.ProcessType]cluster.Process{"web": {Command: []string{"mine"}, Port: 99, MemoryBytes: 1 << 30, CPUMilli: 2000, CPUReserved: true, StopGrace: 5 * time.Second,
				Check: cluster.Check{Kind: cluster.CheckHTTP, Path: "/up", Boot: 2 * time.Minute}}}},
		"the default CPU, asked for": {manifest: "[process.web]\ncpu = \"100m\"\n", image: image,
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.CPUReserved = true })}},
		"app.json check": {appJSON: `{"healthchecks":{"web":[{"type":"readiness","path":"/up"}]}}`, image: image,
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Check = cluster.Check{Kind: cluster.CheckHTTP, Path: "/up"} })}},
		"no check": {manifest: "[process.web]\ncheck = { kind = \"none\" }\n", image: image,
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Check.Kind = cluster.CheckNone })}},
		"worker with a port": {manifest: "[process.worker]\ncommand = \"w\"\nport = 9000\ncheck = { kind = \"tcp\" }\n", image: ImageFacts{},
			want: map[cluster.ProcessType]cluster.Process{"worker": process(func(p *cluster.Process) {
				p.Command, p.Port, p.Check.Kind = []string{"w"}, 9000, cluster.CheckTCP
			})}},
		"entrypoint of a Dockerfile stays": {procfile: "web: serve\n", method: MethodDockerfile, image: ImageFacts{Entrypoint: []string{"/init"}},
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Command, p.KeepEntrypoint = []string{"serve"}, true })}},
		"entrypoint of a base image goes": {procfile: "web: serve\n", method: MethodNode, image: ImageFacts{Entrypoint: []string{"/init"}},
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Command = []string{"serve"} })}},
		"entrypoint replaced": {manifest: "[process.web]\ncommand = \"serve\"\nentrypoint = \"replace\"\n", method: MethodDockerfile, image: ImageFacts{Entrypoint: []string{"/init"}},
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.Command = []string{"serve"} })}},
		"static site": {method: MethodStatic, image: image, want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.MemoryBytes, p.ReservedBytes = 64<<20, 16<<20 })}},
		"static site with its own memory": {manifest: "[process.web]\nmemory = \"32M\"\n", method: MethodStatic, image: image,
			want: map[cluster.ProcessType]cluster.Process{"web": web(func(p *cluster.Process) { p.MemoryBytes = 32 << 20 })}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := describe(t, c.manifest, c.procfile, c.appJSON).Processes(c.method, c.image)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestProcessesRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		manifest string
		image    ImageFacts
		want     string
	}{
		"nothing to run":     {"", ImageFacts{}, "no start command found"},
		"no command":         {"\n[process.worker]\nmemory = \"1G\"\n", ImageFacts{Command: []string{"x"}}, "line 2"},
		"check without port": {"[process.worker]\ncommand = \"x\"\ncheck = { kind = \"tcp\" }\n", ImageFacts{}, "no port"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := describe(t, c.manifest, "", "").Processes(MethodDockerfile, c.image)
			refusal(t, err, c.want)
		})
	}
}

func TestAReleaseCommandAloneLeavesTheWebProcess(t *testing.T) {
	s, err := Read(fixture.FS(map[string]string{ProcFile: "release: bin/migrate\n"}))
	if err != nil {
		t.Fatal(err)
	}
	processes, err := s.Processes(MethodRuby, ImageFacts{Command: []string{"puma"}})
	if err != nil || len(processes) != 2 || s.DefinesWeb() {
		t.Errorf("%v, %v", processes, err)
	}
}

func TestSurgeZeroStopsOldReplicasFirst(t *testing.T) {
	for manifest, want := range map[string][]cluster.ProcessType{
		"[deploy]\nsurge = 0\n": {"bot", "web"}, "[deploy]\nsurge = 1\n": nil, "[process.bot]\nstop_first = true\n": {"bot"},
	} {
		s, err := Read(fstest.MapFS{"paas.toml": {Data: []byte(manifest)}, "Procfile": {Data: []byte("web: a\nbot: b\nrelease: c\n")}})
		if err != nil {
			t.Fatal(err)
		}
		all, err := s.Processes(MethodDockerfile, ImageFacts{})
		maps.DeleteFunc(all, func(_ cluster.ProcessType, p cluster.Process) bool { return !p.StopFirst })
		if got := slices.Sorted(maps.Keys(all)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v, %v", manifest, got, err)
		}
	}
}

func TestManifestSetsContainerOptionsAndCommandChecks(t *testing.T) {
	m, err := ParseManifest([]byte("[process.worker]\ncommand = \"work\"\ninit = false\nuser = \"app\"\ncheck = { command = \"alive -q\" }\n"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := Settings{Manifest: m}.process("worker", MethodDockerfile, ImageFacts{})
	if err != nil || !p.Container.NoInit || p.Container.User != "app" ||
		!p.Check.Equal(cluster.Check{Kind: cluster.CheckCommand, Command: []string{"alive", "-q"}}) {
		t.Errorf("%+v, %v", p, err)
	}
}
