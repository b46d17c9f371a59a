package templates

import (
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
)

func TestTemplatesHaveMaintainedTagsAndGeneratedSecrets(t *testing.T) {
	image, moving := regexp.MustCompile(`(?m)^    image: (.*)$`), regexp.MustCompile(`^[a-z0-9/-]+:(latest|stable|[0-9]+(\.[0-9]+)?(-[a-z]+)?)$`)
	secret := regexp.MustCompile(`(?mi)^      \w*(?:password|passwd|secret|token|_key|_auth): (.*)$`)
	for _, template := range All() {
		text := string(template.Compose)
		if template.Description == "" || strings.Contains(template.Description+template.Tested, "\n") {
			t.Errorf("%s: description %q, tested %q", template.Name, template.Description, template.Tested)
		}
		hint := regexp.MustCompile(`paas config get (\w+) -a ` + template.Name + `-`).FindStringSubmatch(text)
		if hint == nil || !regexp.MustCompile(` `+hint[1]+`: .*\{SERVICE_PASSWORD_ADMIN\}`).MatchString(text) {
			t.Errorf("%s does not show how to get its password: %q", template.Name, hint)
		}
		if strings.Contains(text, "\n  setup:\n") && !strings.Contains(text, "x-paas: {setup: setup}") {
			t.Errorf("%s is public before its setup", template.Name)
		}
		for _, m := range image.FindAllStringSubmatch(text, -1) {
			if !moving.MatchString(m[1]) {
				t.Errorf("%s: image %s has a tag that gets no fixes, or names a registry", template.Name, m[1])
			}
		}
		for _, m := range secret.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(m[1], "${SERVICE_") {
				t.Errorf("%s has a fixed secret: %s", template.Name, m[0])
			}
		}
	}
}

func TestFindSuggestsASimilarName(t *testing.T) {
	if found, err := Find("gitea"); err != nil || !strings.HasPrefix(found.Description, "Git hosting") {
		t.Errorf("Find(gitea) = %q, %v", found.Description, err)
	}
	if _, err := Find("gitae"); cluster.KindOf(err) != cluster.KindNotFound || !strings.Contains(err.Error(), "nearest: gitea") {
		t.Errorf("Find(gitae): %v", err)
	}
}
