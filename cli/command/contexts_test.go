package command

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"paas/cli/display"
	"paas/cluster"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
)

func TestContextFiles(t *testing.T) {
	files := Settings{Dir: filepath.Join(t.TempDir(), "new", "home")}
	if _, err := files.Lookup(""); display.ExitCode(err) != display.ExitLogin {
		t.Fatalf("without any context: %v", err)
	}
	dev := &Target{Name: "dev", Server: "https://127.0.0.1:7443", Token: "paas_x", CA: "PEM of dev"}
	prod := &Target{Name: "prod", Server: "https://192.0.2.1:7443", Token: "paas_y"}
	for _, x := range []*Target{dev, prod} {
		if err := files.Put(x, KeepCurrent); err != nil {
			t.Fatal(err)
		}
	}
	got, err := files.Lookup("") // the first one becomes the current one by itself
	if err != nil || got.Name != "dev" || got.Token != "paas_x" || got.CA != "PEM of dev" || got.CAFile != files.CAFile("dev") {
		t.Fatalf("got %+v, %v", got, err)
	}
	if got, err := files.Lookup("prod"); err != nil || got.Server != prod.Server || got.CA != "" {
		t.Fatalf("got %+v, %v", got, err)
	}
	if _, err := files.Lookup("prd"); display.ExitCode(err) != display.ExitNotFound ||
		display.AsError(err).Reason != "closest match: prod" {
		t.Fatalf("got %v", err)
	}
	for name, mode := range map[string]fs.FileMode{files.credentialsFile(): 0o600, files.contextsFile(): 0o600,
		files.CAFile("dev"): 0o644} {
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != mode {
			t.Errorf("%s: %v %v", name, info.Mode(), err)
		}
	}
	if err := files.Drop("dev"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(files.CAFile("dev")); err == nil {
		t.Error("the dropped context's authority is still there")
	}
	if got, err := files.Lookup(""); err != nil || got.Name != "prod" {
		t.Fatalf("the one that is left: %+v, %v", got, err)
	}
	for _, bad := range []string{"", "../x", "a/b", "-x", ".x", "a b"} {
		if err := files.Put(&Target{Name: bad, Server: "https://x"}, KeepCurrent); display.ExitCode(err) != display.ExitUsage {
			t.Errorf("name %q: %v", bad, err)
		}
	}
}

func TestContextsKeepEveryConcurrentWrite(t *testing.T) {
	files := Settings{Dir: t.TempDir()}
	var wg sync.WaitGroup
	for i := range 20 {
		wg.Go(func() {
			if err := files.Put(&Target{Name: fmt.Sprintf("c%d", i), Server: "https://x"}, KeepCurrent); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	f, err := files.Contexts()
	c, cerr := files.credentials()
	if err != nil || cerr != nil || len(f.Context) != 20 || len(c.Context) != 20 {
		t.Fatalf("%d contexts, %d credentials, %v, %v", len(f.Context), len(c.Context), err, cerr)
	}
}

// fixedCA is a cluster's authority; "openssl x509 -noout -hash" says 8249f0b2.
const fixedCA = `-----BEGIN CERTIFICATE-----
MIIBxTCCAWugAwIBAgIUO+VVLK2fRkvea0NyCvVllT/Jd+EwCgYIKoZIzj0EAwIw
ODENMAsGA1UECgwEcGFhczEnMCUGA1UEAwwecGFhcyAgQ2x1c3RlciAwMTIzNDU2
Nzg5QUJDREVGMB4XDTI2MTEyNDA5Mjc0NloXDTI2MTIwMzA5Mjc0NlowODENMAsG
A1UECgwEcGFhczEnMCUGA1UEAwwecGFhcyAgQ2x1c3RlciAwMTIzNDU2Nzg5QUJD
REVGMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEFOVsmkbbJAfcjUUqvTz3EmS4
OUJVB8cB9jnZLafXfNgXvXJekUtzjUjQeiNrQWJPWrG7WoblWilN0fhCLb7wsKNT
MFEwHQYDVR0OBBYEFMQ50/k9Zl+0jqOeFDUV4hYD8wpdMB8GA1UdIwQYMBaAFMQ5
0/k9Zl+0jqOeFDUV4hYD8wpdMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwID
SAAwRQIgKTO0wLu6UB7D3ZG4qFEP4m6XghvHz9im4AWcAjUGXOcCIQD/r8hyMkn2
amcuFYQrlGw8Pi0lhU0YHWxjVLGj/dHAbA==
-----END CERTIFICATE-----
`

func TestSubjectHashIsOpenSSLs(t *testing.T) {
	if got, err := subjectHash(fixedCA); err != nil || got != "8249f0b2" {
		t.Fatalf("got %s, %v", got, err)
	}
	a := identitytest.Authority(t, "paas  Cluster 0123456789abcdef")
	if got, err := subjectHash(a.CertificatePEM()); err != nil || len(got) != 8 {
		t.Fatalf("got %s, %v", got, err)
	}
	if _, err := subjectHash("nothing"); err == nil {
		t.Fatal("no certificate has a hash")
	}
}

func TestPinComesFromTheContextOrTheEnvironment(t *testing.T) {
	dir := t.TempDir()
	fixture.AddFile(t, dir, "ca.pem", "another PEM")
	files := Settings{Dir: filepath.Join(dir, "home")}
	if err := files.Put(&Target{Name: "dev", Server: "https://h:1", Token: "a", CA: "dev PEM"}, MakeCurrent); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"PAAS_HOME": files.Dir}
	find := func(flags ...string) (*Target, error) {
		p := &Program{Root: testVerbs(), Env: func(k string) string { return env[k] }}
		in, err := psInvocation(p, flags)
		if err != nil {
			t.Fatal(err)
		}
		return in.FindTarget()
	}
	if got, err := find(); err != nil || got.CA != "dev PEM" || got.Token != "a" {
		t.Fatalf("context: %+v, %v", got, err)
	}
	env["PAAS_TOKEN"], env["PAAS_CA_FILE"] = "b", filepath.Join(dir, "ca.pem")
	if got, err := find(); err != nil || got.CA != "another PEM" || got.Token != cluster.Redacted("b") ||
		got.Server != "https://h:1" {
		t.Fatalf("replaced by the environment: %+v, %v", got, err)
	}
	env["PAAS_SERVER"] = "https://env:2"
	if got, err := find(); err != nil || got.Server != "https://env:2" || got.Name != "" {
		t.Fatalf("server of the environment: %+v, %v", got, err)
	}
	if got, err := find("-c", "dev"); err != nil || got.Server != "https://h:1" {
		t.Fatalf("the flag is stronger: %+v, %v", got, err)
	}
	env["PAAS_CONTEXT"] = "nosuch"
	delete(env, "PAAS_SERVER")
	if _, err := find(); display.ExitCode(err) != display.ExitNotFound {
		t.Fatalf("unknown context: %v", err)
	}
}
