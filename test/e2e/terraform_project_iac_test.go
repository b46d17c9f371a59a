//go:build e2e && iac

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const projectConfig = `
resource "paas_app" "web" {
  name   = "web"
  image  = "IMAGE"
  config = { OWN = "1" }
}
resource "paas_project" "shop" {
  name      = "shop"
  protected = true
  apps      = [paas_app.web.name, "legacy"]
}
resource "paas_project_variables" "shop" {
  project         = paas_project.shop.name
  config          = { GREETING = "hello" }
  secrets         = { KEY = "first-secret" }
  secrets_version = 1
}
`

func TestTerraformManagesAProject(t *testing.T) {
	s := &shop{workspace: newWorkspace(t, newHost(t)), config: projectConfig}
	s.must(s.home, "apps", "create", "legacy")
	s.edit("IMAGE", s.image(httpdDockerfile("one")))
	s.serves("https://web.localhost/", "one hello first-secret")
	if state, err := os.ReadFile(filepath.Join(s.dir, "terraform.tfstate")); err != nil || strings.Contains(string(state), "first-secret") {
		t.Errorf("the state has the secret: %v", err)
	}
	s.edit("first-secret", "second-secret", "version = 1", "version = 2")
	s.serves("https://web.localhost/", "one hello second-secret")

	for _, drift := range [][]string{{"config", "set", "-p", "shop", "KEY=other"}, {"config", "unset", "-p", "shop", "GREETING"},
		{"projects", "unprotect", "shop"}, {"projects", "remove", "shop", "legacy"}} {
		if drift[1] == "remove" { // no app leaves a protected project
			s.must(s.home, "projects", "unprotect", "shop")
		}
		s.must(s.home, drift...)
		contains(t, strings.Join(drift, " "), s.edit(), "0 added, 1 changed, 0 destroyed")
	}
	s.serves("https://web.localhost/", "one hello second-secret")

	before := s.app("web").Latest
	if err := os.Remove(filepath.Join(s.dir, "terraform.tfstate")); err != nil {
		t.Fatal(err)
	}
	s.tofu(0, "import", "paas_app.web", "web")
	s.tofu(0, "import", "paas_project.shop", "shop")
	s.tofu(0, "import", "paas_project_variables.shop", "shop")
	s.edit()
	if s.app("web").Latest != before {
		t.Error("an import of equal values has made a release")
	}

	contains(t, "a protected project", s.tofu(1, "destroy", "-auto-approve"), "it is protected")
	s.edit("= true", "= false")
	s.must(s.home, "apps", "create", "shop-admin", "-p", "shop")
	contains(t, "a foreign app", s.tofu(1, "destroy", "-auto-approve"), "it has the app shop-admin")
	if s.app("legacy").Project == nil {
		t.Error("a refused destroy has taken an app out")
	}
	s.must(s.home, "projects", "remove", "shop", "shop-admin")
	s.tofu(0, "destroy", "-auto-approve")
	if list := s.must(s.home, "projects", "--json"); strings.Contains(list, "shop") || s.app("legacy").Project != nil || s.app("shop-admin").Destroying {
		t.Errorf("projects: %s", list)
	}
}
