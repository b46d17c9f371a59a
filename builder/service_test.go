package builder

import (
	"testing"

	"paas/builder/detect"
	"paas/cluster"
)

func TestAServiceWithACommandLeavesThatOfTheImage(t *testing.T) {
	for _, image := range []detect.ImageFacts{{}, {Command: []string{"serve"}, Entrypoint: []string{"init"}}} {
		processes, err := (&Service{HasCommand: true}).settings().Processes(detect.MethodImage, image)
		result := &Result{Processes: processes}
		result.clearCommand()
		if err != nil || len(processes) != 1 || processes[cluster.ProcessWeb].Command != nil {
			t.Errorf("%+v: got %+v, %v", image, processes, err)
		}
	}
}

func TestSecretsOfAServiceAreNotBuildArguments(t *testing.T) {
	s := &Service{Secrets: map[string]cluster.Redacted{"TOKEN": "secret"}}
	j := &job{req: Request{Service: s}, settings: s.settings()}
	if args := j.dockerfileArgs([]byte("FROM base\nARG TOKEN")); len(args) > 0 || j.config()["TOKEN"] != "secret" {
		t.Errorf("got arguments %v and secrets %v", args, j.config())
	}
}
