package recipe

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestFrameworksGetTheirSecrets(t *testing.T) {
	for _, c := range []struct {
		files map[string]string
		key   string // "" means none
		bytes int
	}{
		{map[string]string{"Gemfile": "gem 'rails'\n", "config/application.rb": ""}, "SECRET_KEY_BASE", 64},
		{map[string]string{"Gemfile": "gem 'sinatra'\n", "config.ru": ""}, "", 0},
		{map[string]string{"mix.exs": phoenixMix}, "SECRET_KEY_BASE", 64},
		{map[string]string{"artisan": "", "composer.json": "{}", "public/index.php": ""}, "APP_KEY", len("base64:") + 44},
		{map[string]string{"bin/console": "", "composer.json": "{}", "public/index.php": ""}, "APP_SECRET", 64},
		{map[string]string{"index.php": ""}, "", 0},
	} {
		secrets := plan(t, c.files).Secrets
		if keys := strings.Join(slices.Collect(maps.Keys(secrets)), " "); keys != c.key {
			t.Errorf("%v: got secrets %q, want %q", c.files, keys, c.key)
			continue
		}
		if c.key != "" && len(NewSecret(secrets[c.key]).Reveal()) != c.bytes {
			t.Errorf("%s has %d bytes, want %d", c.key, len(NewSecret(secrets[c.key]).Reveal()), c.bytes)
		}
	}
}
