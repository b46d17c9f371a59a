package storage

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cli/apps"
	"paas/cluster"
)

func TestOperationsOnVolumesAreDescribed(t *testing.T) {
	move := api.VolumeInfo{NodeName: "h2", Volume: cluster.Volume{App: "blog", Name: "data-old", Incomplete: true,
		Copy: &cluster.VolumeCopy{Kind: cluster.CopyMove, Phase: cluster.CopyWriting, From: "data", Attempts: 2}}}
	if got, want := apps.VolumeOperation(&move), "the move of volume data is in progress (copying to h2, attempt 2)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if _, state := volumeState(&move); state != "its copy is not complete" {
		t.Errorf("the column STATE changed to %q", state)
	}
}

func TestLostConnectionReportsThatACopyContinues(t *testing.T) {
	err := afterLostConnection(cluster.Errorf(cluster.KindUnavailable, "broken", "the connection broke"), "blog")
	if cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(err.Error(), "the next leader finishes it") {
		t.Errorf("got %v", err)
	}
}
