package catalog

import (
	"slices"
	"testing"

	"paas/api"
)

func TestNoBuiltInTemplateHasChangedSinceItsCheck(t *testing.T) {
	ran := map[string]string{
		"ghost":     "599206ccea6aeb674d8eb5d301ce98c9",
		"gitea":     "3775d9d98ff5e90793a5e3d84bddbd37",
		"mailpit":   "e7b3a102e58d8751162b56dbb22d4532",
		"miniflux":  "0a82125cd6911c2a452d31cf7bfcfc09",
		"n8n":       "d481ec18e6f3bcc771c673a3dab8e9df",
		"verdaccio": "8b984bf9b0fefcefeea8f619ccd76813",
		"wordpress": "769e8ccb00d7a73903bd16d4f114fc88",
	}
	for _, b := range BuiltIn() {
		if b.Tested != "" && ran[b.Name] != digest(&b) {
			t.Errorf("%s has changed: run make templates, and record %s here", b.Name, digest(&b))
		} else if b.Tested == "" && b.Compared == "" {
			t.Errorf("%s has changed: compare it with its image's source, and record %s in compared.txt", b.Name, digest(&b))
		}
	}
}

func TestAComparisonAppliesOnlyToTheSameFiles(t *testing.T) {
	all := BuiltIn()
	original := all[slices.IndexFunc(all, func(b api.Template) bool { return b.Name == "vaultwarden" })]
	c := read(t, map[string]string{
		"blueprints/copy/docker-compose.yml":        original.Compose,
		"blueprints/vaultwarden/docker-compose.yml": original.Compose + "  more:\n",
		"blueprints/extended/docker-compose.yml":    original.Compose,
		"blueprints/extended/template.toml":         "[config]",
	})
	for _, got := range c.Templates {
		if got.Status != api.TemplateAccepted || (got.Compared != "") != (got.Name == "acme/copy") {
			t.Errorf("%s is %s, and compared with %q", got.Name, got.Status, got.Compared)
		}
	}
}
