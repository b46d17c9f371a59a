//go:build e2e && iac

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const namesakeConfig = `
resource "paas_app" "shop" {
  name            = "shop"
  secrets         = { KEY = "secret" }
  secrets_version = 1
}
`

func (w *workspace) replaceApp(name string) {
	w.must(w.home, "apps", "destroy", "-a", name, "--confirm", name)
	w.must(w.home, "apps", "create", name)
}

func (w *workspace) demandUntouched(name string) {
	w.t.Helper()
	if app := w.app(name); len(app.Config)+len(app.Links) > 0 {
		w.t.Fatalf("%s got %v and %v", name, app.Config, app.Links)
	}
}

func TestTerraformLeavesANamesakeAlone(t *testing.T) {
	w := newWorkspace(t, newHost(t))
	w.apply(namesakeConfig)
	state, err := os.ReadFile(filepath.Join(w.dir, "terraform.tfstate"))
	released := regexp.MustCompile(`,\s*"private":\s*"[^"]*"`).ReplaceAllString(string(state), "")
	if err != nil || released == string(state) {
		t.Fatalf("the state has no IDs: %v", err)
	}
	w.write(w.dir, "terraform.tfstate", released)
	contains(t, "a state without IDs", w.apply(namesakeConfig), "0 added, 0 changed, 0 destroyed")

	w.write(w.dir, "main.tf", strings.Replace(namesakeConfig, "= 1", "= 2", 1))
	w.tofu(0, "plan", "-out=saved")
	w.replaceApp("shop")
	contains(t, "a saved plan", w.tofu(1, "apply", "saved"), "not the app that the state knows")
	contains(t, "a new plan", w.tofu(1, "apply", "-auto-approve"), "another app has taken its name")
	w.demandUntouched("shop")

	w.tofu(0, "import", "paas_app.shop", "shop")
	w.replaceApp("shop")
	w.tofu(0, "destroy", "-auto-approve", "-refresh=false")
	w.demandUntouched("shop")

	w.must(w.home, "apps", "create", "backend")
	w.apply("resource \"paas_link\" \"shop\" {\n app = \"shop\"\n to = \"backend\"\n}\n")
	w.replaceApp("shop")
	contains(t, "a link", w.tofu(1, "apply", "-auto-approve"), "not the app that the state knows")
	w.demandUntouched("shop")
}
