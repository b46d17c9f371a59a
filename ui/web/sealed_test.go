package web

import "testing"

func TestASealedFieldOpensOnlyForItsSessionAndPurpose(t *testing.T) {
	own, other := &Visit{session: "one"}, &Visit{session: "two"}
	sealed, err := own.Seal("secret", "git")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := own.Unseal(sealed, "git"); err != nil || got != "secret" {
		t.Errorf("got %q, %v", got.Reveal(), err)
	}
	for name, c := range map[string]struct {
		visit         *Visit
		text, purpose string
	}{
		"another session": {other, sealed, "git"},
		"another purpose": {own, sealed, "registry"},
		"truncated":       {own, sealed[:8], "git"},
		"not base64":      {own, "?", "git"},
	} {
		if got, err := c.visit.Unseal(c.text, c.purpose); err == nil || got != "" {
			t.Errorf("%s: got %q, %v", name, got.Reveal(), err)
		}
	}
}
