package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestIncludedSecretsAndLinkedEnvFiles(t *testing.T) {
	dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "values")
	for path, text := range map[string]string{
		outside:                            "PHRASE=hunter2hunter2",
		filepath.Join(dir, "compose.yaml"): "include: [db.yaml]",
		filepath.Join(dir, "db.yaml"):      "services: {db: {image: x, command: serve $PHRASE}}\nsecrets: {x: {environment: PHRASE}}",
	} {
		fixture.WriteFile(t, path, text)
	}
	if err := os.Symlink(outside, filepath.Join(dir, "prod.env")); err != nil {
		t.Fatal(err)
	}
	o := Options{Dir: dir, DefaultName: "shop", EnvFiles: []string{"prod.env"}, Lookup: func(string) (string, bool) { return "", false }}
	if _, err := Load(t.Context(), o); err == nil || !strings.Contains(err.Error(), "outside the project") {
		t.Errorf("the link was followed: %v", err)
	}
	o.AllowRead = []string{outside}
	r, err := Load(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(r.Project.Services[0].Declaration.Processes["main"].Command); got != "[serve ${paas.PHRASE}]" {
		t.Errorf("the command is %s", got)
	}
}
