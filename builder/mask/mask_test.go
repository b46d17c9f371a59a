package mask

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"paas/builder/plain"
	"paas/cluster"
)

func TestSecretsAreMaskedAsMessagesShowThem(t *testing.T) {
	long, odd := strings.Repeat("0123456789", 9), `two  spaces\and "quotes"`
	var m Masker
	for _, value := range []string{long[:12], long, odd, "db://ann:the-long-password@db/x", "production"} {
		m.Add(value)
	}
	for text, want := range map[string]string{
		long: "••••••", plain.Quote(long): `"••••••"`, fmt.Sprintf("%q", odd): `"••••••"`,
		`two spaces\and "quotes"`: "••••••", "-p the-long-password": "-p ••••••", "production": "production",
	} {
		if got := m.Replace(text); got != want {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestMaskedErrorsKeepTheirKindAndCause(t *testing.T) {
	const secret = "marker-of-the-app"
	var m Masker
	m.Add(secret)
	cause := fmt.Errorf("%s: %w", secret, context.Canceled)
	for _, err := range []error{cause, cluster.Invalid("x", secret).Because(secret).WithHint(secret).Wrap(cause)} {
		got := m.Error(err)
		text := got.Error()
		if e, ok := errors.AsType[*cluster.Error](got); ok {
			text += e.Reason + e.Hint + e.Err.Error()
		}
		if strings.Contains(text, secret) || !errors.Is(got, context.Canceled) || cluster.KindOf(got) != cluster.KindOf(err) {
			t.Errorf("%v became %s", err, text)
		}
	}
}

func TestAFixDoesNotKeepASecret(t *testing.T) {
	m := &Masker{replacer: strings.NewReplacer("hunter2", "…")}
	e, _ := errors.AsType[*cluster.Error](m.Error(cluster.Invalid("x", "x").WithFix("set it", "paas config set A=hunter2")))
	if e.Fixes != nil || e.Hint != "set it: paas config set A=…" {
		t.Errorf("%q, %v", e.Hint, e.Fixes)
	}
}
