package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"log/slog"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/api/rest"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
)

// paasIn runs the program in this process.
func paasIn(t *testing.T, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	code = Main(append([]string{"paas"}, args...), strings.NewReader(""), &out, &errs)
	return out.String(), errs.String(), code
}

// pinnedFake serves the fake as a server of its own cluster does.
func pinnedFake(t *testing.T) (at string, authority *identity.Authority) {
	t.Helper()
	a := identitytest.Authority(t, "paas cluster test")
	n := identitytest.Node(t, a, "0123456789abcdef", identity.RoleServer, net.IPv4(127, 0, 0, 1))
	h, err := fakeHandler()
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(h)
	srv.TLS = n.ServerConfig("h2", "http/1.1")
	leaf, _ := pem.Decode([]byte(a.CertificatePEM()))
	if len(srv.TLS.Certificates[0].Certificate) == 1 { // the chain that login looks at holds the authority
		chain := srv.TLS.Certificates[0]
		chain.Certificate = append([][]byte{chain.Certificate[0]}, leaf.Bytes)
		srv.TLS.Certificates = []tls.Certificate{chain}
	}
	srv.StartTLS()
	t.Cleanup(srv.Close)
	return srv.URL, a
}

func TestLoginKnowsTheServerByItsAuthority(t *testing.T) {
	at, authority := pinnedFake(t)
	t.Setenv("PAAS_HOME", t.TempDir())
	other := identitytest.Authority(t, "somebody else")
	if _, errs, code := paasIn(t, "login", at, "--token", onceToken); code != display.ExitLogin ||
		!strings.Contains(errs, "--ca-fingerprint") {
		t.Fatalf("without a fingerprint: %d\n%s", code, errs)
	}
	if _, errs, code := paasIn(t, "login", at, "--token", onceToken, "--ca-fingerprint",
		other.Fingerprint()); code != display.ExitLogin || !strings.Contains(errs, "none of its certificates matches the fingerprint") {
		t.Fatalf("with another's fingerprint: %d\n%s", code, errs)
	}
	if out, errs, code := paasIn(t, "apps"); code != display.ExitLogin {
		t.Fatalf("a refused login left a context: %d\n%s%s", code, out, errs)
	}
	out, errs, code := paasIn(t, "login", at, "--ca-fingerprint", strings.ToUpper(authority.Fingerprint()), "--token",
		onceToken, "--name", "prod")
	if code != 0 || !strings.Contains(out, "on context prod") {
		t.Fatalf("login: %d\n%s%s", code, out, errs)
	}
	if out, errs, code := paasIn(t, "apps"); code != 0 || !strings.Contains(out, "blog\thealthy") {
		t.Fatalf("apps after login: %d\n%s%s", code, out, errs)
	}
}

// TestPinRefusesAnotherServer is a server of another cluster at the same address.
func TestPinRefusesAnotherServer(t *testing.T) {
	first, authority := pinnedFake(t)
	second, _ := pinnedFake(t)
	t.Setenv("PAAS_HOME", t.TempDir())
	if _, errs, code := paasIn(t, "login", first, "--ca-fingerprint", authority.Fingerprint(), "--token", onceToken); code != 0 {
		t.Fatalf("login: %d\n%s", code, errs)
	}
	t.Setenv("PAAS_SERVER", second)
	t.Setenv("PAAS_TOKEN", fakeToken)
	dir := t.TempDir()
	fixture.AddFile(t, dir, "ca.pem", authority.CertificatePEM())
	t.Setenv("PAAS_CA_FILE", dir+"/ca.pem")
	if _, errs, code := paasIn(t, "apps"); code != display.ExitFailed ||
		!strings.Contains(errs, "not the one you logged in to") {
		t.Fatalf("another cluster's server: %d\n%s", code, errs)
	}
}

// Login shows the user's role rather than the token's scope, and suggests a command that the role permits.
func TestLoginShowsTheRoleAndAPermittedCommand(t *testing.T) {
	for _, c := range []struct {
		rights     cluster.Rights
		role, next string
	}{
		{cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}}, "owner in blog", "paas apps"},
		{cluster.Rights{Role: cluster.RoleViewer}, "viewer", "paas apps"},
		{cluster.Rights{Role: cluster.RoleDeveloper}, "developer", "paas apps create"},
		{cluster.Rights{Role: cluster.RoleOperator}, "operator", "paas apps create"},
	} {
		h, _, err := api.NewHandler(api.HandlerConfig{Logger: slog.New(slog.DiscardHandler), Version: "test",
			Services: apitest.Services(&fake{Fake: apitest.Fake{Data: fakeData()}}),
			Authenticate: func(_ context.Context, bearer string) (rest.Actor, error) {
				scope, apps := c.rights.Scope()
				return rest.Actor{Name: "sam", User: "sam", Scope: scope, Apps: apps, Rights: &c.rights,
					Once: bearer == onceToken}, nil
			}})
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewServer(h)
		t.Cleanup(srv.Close)
		for _, token := range []string{onceToken, fakeToken} {
			t.Setenv("PAAS_HOME", t.TempDir())
			out, errs, code := paasIn(t, "login", srv.URL, "--token", token)
			if code != 0 || !strings.Contains(out, "logged in as sam ("+c.role+")") || !strings.Contains(errs, "Next: "+c.next+"\n") {
				t.Errorf("%s: exit %d\n%s%s", c.role, code, out, errs)
			}
		}
	}
}
