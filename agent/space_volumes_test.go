package agent

import (
	"os"
	"testing"

	"paas/cluster"
)

func TestRoomForAVolumeIsThatOfItsOwnDisk(t *testing.T) {
	root := t.TempDir()
	missing := func() int64 {
		return max(0, 100-cluster.FreeForVolumes(withVolumes([]cluster.Space{{FreeBytes: 1}}, root)))
	}
	if got := missing(); got != 99 {
		t.Errorf("%d bytes are missing on a single disk", got)
	}
	if err := os.Symlink("/dev", root+"/volumes"); err != nil || missing() != 0 { // it is always another file system
		t.Errorf("%d bytes are missing although volumes have their own disk: %v", missing(), err)
	}
}
