package main

import (
	"archive/zip"
	"bytes"
	"debug/buildinfo"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"paas/identity/release"
)

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// publishFake publishes a release whose binary is the text "program" in out, and returns its directory.
func publishFake(t *testing.T, out, url, key string) string {
	t.Helper()
	if _, err := os.Stat(key); err != nil {
		must(output(nil, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key))(t)
	}
	j := &job{version: "v1.2.0", url: url, signingKey: key, dir: must(os.MkdirTemp(out, ".work"))(t), time: time.Unix(1e9, 0)}
	j.publicKey = must(release.ParseKey(string(must(os.ReadFile(key + ".pub"))(t))))(t)
	files := []file{{name: "paas", data: []byte("program"), executable: true}, {name: "man/man1/paas.1.gz", data: gzipped(nil)}}
	for _, err := range []error{
		j.write(release.ArchiveName(j.version, runtime.GOOS, runtime.GOARCH), must(tarGz(files, j.time))(t)),
		j.write(release.ArchiveName(j.version, "windows", "amd64"), must(zipped(files, j.time))(t)),
		j.writeInstaller("../install.sh"), j.sign(), j.publish(out),
	} {
		must(0, err)(t)
	}
	return filepath.Join(out, j.version)
}

func TestSameInputGivesTheSameSignature(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	signature := func() []byte {
		return must(os.ReadFile(filepath.Join(publishFake(t, t.TempDir(), "", key), release.SignatureFile)))(t)
	}
	if !bytes.Equal(signature(), signature()) {
		t.Error("the signatures differ")
	}
}

func TestInstallScriptInstallsOnlyWhatIsSigned(t *testing.T) {
	archive := release.ArchiveName("v1.2.0", runtime.GOOS, runtime.GOARCH)
	grow := func(name string) func(*testing.T, string) {
		return func(t *testing.T, dir string) {
			data := must(os.ReadFile(filepath.Join(dir, name)))(t)
			must(0, os.WriteFile(filepath.Join(dir, name), append(data, '\n'), 0o644))(t)
		}
	}
	for name, c := range map[string]struct {
		version string
		change  func(t *testing.T, dir string)
		want    string
	}{
		"the latest":      {"", nil, "installed " + archive},
		"a version":       {"v1.2.0", nil, "installed " + archive},
		"no such version": {"v7", nil, "cannot download"},
		"changed archive": {"", grow(archive), "is corrupt"},
		"changed sums":    {"", grow(release.SumsFile), "is not valid"},
		"another release": {"v2", func(t *testing.T, dir string) {
			must(0, os.Rename(dir, filepath.Join(dir, "../v2")))(t)
		}, "no binary"},
		"another key": {"", func(t *testing.T, dir string) {
			publishFake(t, filepath.Dir(dir), "", filepath.Join(t.TempDir(), "key"))
		}, "is not valid"},
	} {
		t.Run(name, func(t *testing.T) {
			out, bin := t.TempDir(), t.TempDir()
			server := httptest.NewServer(http.FileServer(http.Dir(out)))
			defer server.Close()
			dir := publishFake(t, out, server.URL, filepath.Join(t.TempDir(), "key"))
			sh := exec.Command("sh")
			sh.Stdin = bytes.NewReader(must(os.ReadFile(filepath.Join(dir, "install.sh")))(t))
			sh.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + bin, "PAAS_INSTALL_DIR=" + bin, "PAAS_VERSION=" + c.version}
			if c.change != nil {
				c.change(t, dir)
			}
			said, err := sh.CombinedOutput()
			installed, _ := os.ReadFile(filepath.Join(bin, "paas"))
			left, good := must(os.ReadDir(bin))(t), strings.HasPrefix(c.want, "installed")
			if !strings.Contains(string(said), c.want) || (err == nil) != good || (string(installed) == "program") != good ||
				len(left) > 1 || !good && len(left) > 0 {
				t.Errorf("%v, and left %v:\n%s", err, left, said)
			}
		})
	}
}

func TestSBOMListsTheLinkedModules(t *testing.T) {
	binary := must(os.ReadFile(must(os.Executable())(t)))(t)
	var bom struct{ Components []component }
	must(0, json.Unmarshal(must((&job{version: "v1"}).sbom(target{"linux", "amd64"}, binary))(t), &bom))(t)
	linked := must(buildinfo.Read(bytes.NewReader(binary)))(t).Deps
	if len(bom.Components) != len(linked)+1 || !strings.HasPrefix(bom.Components[0].PURL, "pkg:golang/stdlib@1.") {
		t.Errorf("components: %+v", bom.Components)
	}
}

func TestPackageVersionsBeginWithANumber(t *testing.T) {
	for version, want := range map[string]string{
		"v1.2.0": "v1.2.0", "v1.2.0-4-gabc": "v1.2.0-4-gabc", "0123abcd-dirty": "0.0.0-20010909014640.g0123abcd-dirty",
		"v1.2.0-dev+0123abcd": "v1.2.0-dev.20010909014640.g0123abcd",
	} {
		if got := (&job{version: version, time: time.Unix(1e9, 0).UTC()}).packageVersion(); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
}

func TestProviderArchiveIsAMirrorThatNodesIgnore(t *testing.T) {
	for version, dir := range map[string]string{"v1.2.0": "1.2.0", "v1.2.0-3-gabc1234": "1.2.0-3-gabc1234", "abc1234": "0.0.1000000000",
		"v1.2.0-dev+0123abcd": "0.0.1000000000"} {
		j := &job{version: version, dir: t.TempDir(), time: time.Unix(1e9, 0).UTC()}
		must(0, j.writeProvider(target{"windows", "amd64"}, []byte("program"), nil))(t)
		name := "paas-terraform_" + version + "_windows_amd64.zip"
		archive := must(zip.OpenReader(filepath.Join(j.dir, name)))(t)
		defer archive.Close()
		if want := "paas.local/paas/paas/" + dir + "/windows_amd64/terraform-provider-paas_v" + dir + ".exe"; archive.File[0].Name != want {
			t.Errorf("the archive has %s, want %s", archive.File[0].Name, want)
		}
		sum := strings.Repeat("0", 64) + "  "
		must(release.ParseManifest(sum + name + "\n" + sum + release.ArchiveName(version, "windows", "amd64") + "\n"))(t)
	}
}
