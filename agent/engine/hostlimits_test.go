package engine

import (
	"fmt"
	"path/filepath"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestOpenFilesFollowTheHardLimitOfTheHostsContainerd(t *testing.T) {
	proc := t.TempDir()
	for pid, c := range []struct {
		name, pids string
		uid        int
		hard, want int64
	}{
		{"sshd", "7", 0, 4096, 0},
		{"containerd", "7", 0, 1073741816, 1048576},
		{"containerd", "7", 0, 524288, 524288},
		{"containerd", "7 1", 0, 10, 524288}, // in a container
		{"containerd", "7", 1000, 10, 524288},
	} {
		dir := filepath.Join(proc, fmt.Sprint(pid))
		fixture.AddFile(t, dir, "status", fmt.Sprintf("Name:\t%s\nNSpid:\t%s\nUid:\t%d %[3]d %[3]d %[3]d\n", c.name, c.pids, c.uid))
		fixture.AddFile(t, dir, "limits", fmt.Sprintf("Max processes  5  5\nMax open files  1024  %d  files\n", c.hard))
		if got := maxOpenFiles(proc); got != c.want {
			t.Errorf("after %+v: %d", c, got)
		}
	}
}

func TestNetworkMTUFitsDockersSettingAndTheUplink(t *testing.T) {
	for _, c := range [][3]int{{0, 0, 1500}, {1500, 9001, 1500}, {1500, 1460, 1460}, {1400, 1500, 1400}, {9000, 9001, 9000}} {
		if got := networkMTU(c[0], c[1]); got != c[2] {
			t.Errorf("%v: %d", c, got)
		}
	}
	const routes = "tun0 00000000 0100080A 0003 0 0 0 00000080\nens4 00000000 0100800A 0003 0 0 100 00000000\n"
	if got := defaultRouteInterface(routes); got != "ens4" {
		t.Errorf("the default route is on %q", got)
	}
}
