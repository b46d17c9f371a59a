//go:build e2e && bench

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestBenchFirstBuildMemory prints the smallest server on which each app of TestBenchPush builds without a cache.
func TestBenchFirstBuildMemory(t *testing.T) {
	// By default, builds get half of the memory that Linux reports.
	servers := []struct{ size, buildMemory string }{{"512 MB", "234M"}, {"1 GB", "480M"}, {"2 GB", "980M"}, {"4 GB", "1950M"}}
	for _, name := range pushApps() {
		t.Run(name, func(t *testing.T) {
			for _, server := range servers {
				if buildsWithin(t, name, server.buildMemory) {
					fmt.Printf("| %s | %s |\n", name, server.size)
					return
				}
			}
			t.Error("no server is large enough")
		})
	}
}

// buildsWithin reports whether a first deployment succeeds. The test fails if one fails for another reason than memory.
func buildsWithin(t *testing.T, name, limit string) (built bool) {
	t.Run(limit, func(t *testing.T) {
		a := newPushApp(t, name)
		a.commandTime = 10 * time.Minute
		a.must(a.dir, "settings", "set", "build-memory="+limit)
		a.commit(a.dir, "First version")
		_, output, code := a.paas(a.dir, "deploy", "-a", "shop")
		built = code == 0
		t.Log(tail(output, 8))
		if !built && !strings.Contains(output, "of memory") {
			t.Errorf("the deployment failed with another cause:\n%s", output)
		}
	})
	return built
}
