package api_test

import (
	"testing"

	"paas/api"
)

func TestLoginLinksOfLoopbackAreLocal(t *testing.T) {
	for url, want := range map[string]bool{
		"http://localhost:8080/enter?token=x":    true,
		"https://127.0.0.1:7443/enter?token=x":   true,
		"https://[::1]:7443/enter?token=x":       true,
		"https://192.0.2.10:7443/enter?token=x":  false,
		"https://apps.example.com/enter?token=x": false,
		"https://localhost.example.com/?token=x": false,
	} {
		if got := (api.LoginLink{URL: url}).Local(); got != want {
			t.Errorf("%s: %v", url, got)
		}
	}
}
