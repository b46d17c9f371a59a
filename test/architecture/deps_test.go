package architecture

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// maxDependencies limits the packages of other modules and of the standard library in the linux/amd64 binary. Each
// one adds to the time of the first build. Raise it only in the commit that adds a dependency and says what it costs.
const maxDependencies = 1185

// nodeModules are large libraries that only a node needs.
var nodeModules = []string{"github.com/docker/docker", "github.com/hashicorp/raft", "go.etcd.io/bbolt", "github.com/caddyserver",
	"github.com/miekg/dns", "github.com/quic-go", "github.com/VictoriaMetrics", "github.com/prometheus", "github.com/go-webauthn"}

// foreignPackages returns the packages of other modules and of the standard library in the binary for goos.
func foreignPackages(t *testing.T, goos string) []string {
	t.Helper()
	list := exec.Command("go", "list", "-deps", "-f", "{{if not (and .Module .Module.Main)}}{{.ImportPath}}{{end}}", "paas")
	list.Env = append(os.Environ(), "GOOS="+goos, "GOARCH=amd64", "CGO_ENABLED=0")
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list has no packages for %s: %v", goos, err)
	}
	return strings.Fields(string(out))
}

func TestDependenciesStayWithinBudget(t *testing.T) {
	if n := len(foreignPackages(t, "linux")); n > maxDependencies {
		t.Errorf("the binary imports %d foreign packages, the budget is %d: find the new ones with go mod why", n, maxDependencies)
	}
}

func TestClientsLinkNoLibraryOfANode(t *testing.T) {
	for _, goos := range []string{"darwin", "windows"} {
		for _, path := range foreignPackages(t, goos) {
			if slices.ContainsFunc(nodeModules, func(module string) bool { return strings.HasPrefix(path, module) }) {
				t.Errorf("the client for %s imports %s: move what the CLI needs into a package without it", goos, path)
			}
		}
	}
}
