package environments

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

const sourceSecret, passwordPlaceholder = "Secret0123456789", "${paas.PASSWORD}"

func shopTranslator() *translator {
	t := newTranslator(map[string]string{"store": "store", "shop-db.internal": "shop-qa-db.internal", "shop.example.com": "shop-qa-web.example.com"})
	t.addSecret("KEY", sourceSecret)
	t.variables["PASSWORD"] = api.ServiceVariable{Kind: api.VariableDatabase, Service: "db", Part: "password"}
	return t
}

func TestOnlyValuesThatPointIntoTheProjectAreDerived(t *testing.T) {
	for value, want := range map[cluster.Redacted]bool{
		sourceSecret:                     true,
		passwordPlaceholder:              true,
		"store:9000":                     true,
		"https://shop.example.com/login": true,
		"postgres://app:" + passwordPlaceholder + "@shop-db.internal/app?sslmode=off": true,
		"store://app:" + sourceSecret + "@store:9000/x":                               true,

		"https://shop.example.com/hooks/9f8e7d6c":          false,
		"https://chosen@shop.example.com/1":                false,
		passwordPlaceholder + "?token=chosen":              false,
		"production":                                       false,
		"shop@shop.example.com":                            false,
		"store://app:chosen@store:9000":                    false,
		"https://shop.example.com/hook?token=chosen":       false,
		"https://shop.example.com.example.org":             false,
		"smtp://app:" + sourceSecret + "@mail.example.org": false,
	} {
		if got := shopTranslator().derived(value); got != want {
			t.Errorf("%s: got %t", value.Reveal(), got)
		}
	}
}

func FuzzACopiedValueHasNoSecretOfTheSource(f *testing.F) {
	f.Add("postgres://app:", "@shop-db.internal:5432/app")
	f.Add("Bearer ", "")
	f.Add(`{"key":"`, `"}`)
	f.Fuzz(func(t *testing.T, before, after string) {
		if got := shopTranslator().translate(cluster.Redacted(before + sourceSecret + after)).Reveal(); strings.Contains(got, sourceSecret) {
			t.Errorf("got %q", got)
		}
	})
}
