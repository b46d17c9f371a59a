package agent

import (
	"os"
	"syscall"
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

func TestOnlySomeFileSystemsCanCompress(t *testing.T) {
	const zfs, ext4 = 0x2fc12fc1, 0xef53
	if !canCompress(&syscall.Statfs_t{Type: zfs}) || canCompress(&syscall.Statfs_t{Type: ext4}) {
		t.Error("ZFS can compress, and ext4 cannot")
	}
}
