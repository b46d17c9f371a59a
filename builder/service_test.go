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
		if result.clearCommand(); err != nil || len(processes) != 1 || processes[cluster.ProcessWeb].Command != nil {
			t.Errorf("%+v: got %+v, %v", image, processes, err)
		}
	}
}
