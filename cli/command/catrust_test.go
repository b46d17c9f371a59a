package command

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"paas/identity/identitytest"
)

// TestAuthorityIsThereWhileItIsWritten: "paas up" writes its context at each start,
// and somebody may read it then: without an authority the server would be a
// stranger.
func TestAuthorityIsThereWhileItIsWritten(t *testing.T) {
	s := Settings{Dir: t.TempDir()}
	var pems, paths []string
	for _, name := range []string{"one", "two"} {
		a := identitytest.Authority(t, name)
		hash, err := subjectHash(a.CertificatePEM())
		if err != nil {
			t.Fatal(err)
		}
		pems, paths = append(pems, a.CertificatePEM()), append(paths, filepath.Join(s.caDir("dev"), hash+".0"))
	}
	put := func(i int) error {
		return s.Put(&Target{Name: "dev", Server: "https://127.0.0.1:7443", CA: pems[i%2]}, MakeCurrent)
	}
	if err := put(0); err != nil {
		t.Fatal(err)
	}
	// A listing may miss a file that changes its name, so the test asks for both names. It asks
	// for the old one first: once that is gone, the new one has to be there.
	has := func(i int) bool {
		text, err := os.ReadFile(paths[i%2])
		return err == nil && string(text) == pems[i%2]
	}
	var writer sync.WaitGroup
	defer writer.Wait()
	for i := 1; i <= 100; i++ {
		done := make(chan error, 1)
		writer.Go(func() { done <- put(i) })
		for written := false; !written; {
			written = len(done) > 0
			if c, err := s.Lookup("dev"); err != nil || !slices.Contains(pems, c.CA) || c.CADir != s.caDir("dev") {
				t.Fatalf("write %d: context %+v, %v", i, c, err)
			}
			if !has(i-1) && !has(i) {
				t.Fatalf("write %d: git has no authority", i)
			}
		}
		files, err := os.ReadDir(s.caDir("dev"))
		if err := errors.Join(<-done, err); err != nil || len(files) != 1 || !has(i) {
			t.Fatalf("write %d: git has the files %v, %v", i, files, err)
		}
	}
}

func TestGitTrust(t *testing.T) {
	own := &Target{Server: "https://127.0.0.1:7443", CAFile: "dev.pem", CADir: "dev.d"}
	alone := &Target{Server: "https://127.0.0.1:7443", CAFile: "given.pem"} // PAAS_CA_FILE: no directory of ours
	for _, c := range []struct {
		target *Target
		env    string
		do     string
	}{
		{own, "", ""}, {own, "GIT_SSL_CAINFO", ""}, {own, "GIT_SSL_CAPATH", ""},
		{own, "GIT_SSL_CAINFO GIT_SSL_CAPATH", "in this shell: unset GIT_SSL_CAPATH"},
		{alone, "", ""}, {alone, "GIT_SSL_CAPATH", ""}, {alone, "GIT_SSL_CAINFO", "in this shell: unset GIT_SSL_CAINFO"},
		{&Target{Server: "https://paas.example.com:7443"}, "GIT_SSL_CAINFO GIT_SSL_CAPATH", ""}, // the system's roots
	} {
		in := &Invocation{Program: &Program{Env: func(name string) string {
			if strings.Contains(c.env, name) {
				return "/etc/ssl"
			}
			return ""
		}}}
		if f := in.CheckGitTrust(c.target); f.Hint != c.do || (f.State == "ok") != (c.do == "") {
			t.Errorf("%+v with %q: got %+v", c.target, c.env, f)
		}
	}
}
