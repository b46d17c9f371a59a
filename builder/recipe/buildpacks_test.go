package recipe

import (
	"strings"
	"testing"

	"paas/builder/detect"
	"paas/internal/testutil/fixture"
)

func TestReadBuilder(t *testing.T) {
	const apis = `"lifecycle": {"apis": {"platform": {"supported": ["0.11", "0.12", "0.13", "0.99"]}}}`
	for _, run := range []string{`"images": [{"image": "run:1"}]`, `"stack": {"runImage": {"image": "run:1"}}`} {
		if b, err := ReadBuilder("b:1", map[string]string{builderLabel: "{" + run + "," + apis + "}"}); err != nil ||
			b != (Buildpacks{"b:1", "run:1", "0.13"}) {
			t.Errorf("%s: %+v, %v", run, b, err)
		}
	}
	for label, want := range map[string]string{
		"": "no readable label", "{" + apis + "}": "its run image", `{"images": [{"image": "a\nb"}]}`: "its run image",
		`{"images": [{"image": "run:1"}]}`: "none of the platform APIs",
	} {
		_, err := ReadBuilder("b:1", map[string]string{builderLabel: label})
		refusal(t, err, "paas.toml", "b:1", want)
	}
}

func TestBuildpacksPreferWebOverDefault(t *testing.T) {
	const usual, serve = "buildpack-default-process-type = \"serve\"\n", "[[processes]]\ntype = \"serve\"\n"
	for metadata, want := range map[string]string{
		usual + serve + "[[processes]]\ntype = \"web\"\n": "/cnb/process/web", usual + serve: "/cnb/process/serve", serve: "", usual: "",
	} {
		if got, err := BuildpacksWeb([]byte(metadata)); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: %q, %v", metadata, got, err)
		}
	}
	_, err := BuildpacksWeb([]byte("["))
	refusal(t, err, BuildpacksMetadata)
}

func TestBuildpacksProcessesStartThroughTheLauncher(t *testing.T) {
	s, err := detect.Read(fixture.FS(map[string]string{"paas.toml": "[processes]\nworker = \"work\"\n"}))
	if err != nil {
		t.Fatal(err)
	}
	image := detect.ImageFacts{Entrypoint: []string{"launcher", "--"}, Command: []string{"/cnb/process/web"}}
	table, err := s.Processes(detect.MethodBuildpacks, image)
	if web := table["web"]; err != nil || web.KeepEntrypoint || strings.Join(web.Command, " ") != "/cnb/process/web" ||
		!table["worker"].KeepEntrypoint {
		t.Errorf("%+v, %v", table, err)
	}
	image.Command = nil
	_, err = s.Processes(detect.MethodBuildpacks, image)
	refusal(t, err, "no web or default process", "Procfile")
}
