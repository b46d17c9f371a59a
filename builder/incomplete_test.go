package builder

import (
	"testing"

	"github.com/moby/buildkit/session/auth"
)

func TestBuildKitGetsALoginOnlyForItsRegistry(t *testing.T) {
	p := &loginProvider{login: Login{"docker.io/team", "ci", "secret"}}
	for host, want := range map[string]string{"registry-1.docker.io": "secret", "mirror.example.com": ""} {
		if got, err := p.Credentials(t.Context(), &auth.CredentialsRequest{Host: host}); err != nil || got.Secret != want {
			t.Errorf("%s: got %v, %v", host, got, err)
		}
	}
}
