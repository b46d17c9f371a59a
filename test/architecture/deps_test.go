package architecture

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// maxDependencies limits the packages of other modules and of the standard library in the linux/amd64 binary. Each
// one adds to the time of the first build. Raise it only in the commit that adds a dependency and says what it costs.
const maxDependencies = 1140

func TestDependenciesStayWithinBudget(t *testing.T) {
	list := exec.Command("go", "list", "-deps", "-f", "{{if not (and .Module .Module.Main)}}{{.ImportPath}}{{end}}", "paas")
	list.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	if n := len(strings.Fields(string(out))); n == 0 || n > maxDependencies {
		t.Errorf("the binary imports %d foreign packages, the budget is %d: find the new ones with go mod why", n, maxDependencies)
	}
}
