package compose

import (
	"testing"

	"github.com/BurntSushi/toml"
)

func TestEachFormOfDokploysEnvIsRead(t *testing.T) {
	for _, text := range []string{"[config.env]\nA = 'b'", "[config]\nenv = ['A=b']", "[[config.env]]\nC = 'd'\n[[config.env]]\nA = 'b'"} {
		var template dokployTemplate
		if _, err := toml.Decode(text, &template); err != nil || template.env()["A"] != "b" {
			t.Errorf("%q: %v, %v", text, template.env(), err)
		}
	}
}
