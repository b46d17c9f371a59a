// Command release builds the files of a release in OUT/VERSION, and points OUT/latest to them. "make release" runs it.
// With -binary, it builds one binary for a server whose OS or CPU differs from that of the user's CLI.
//
// The same commit, Go version and settings give the same bytes: every time stamp is that of the commit, and Ed25519
// signatures are deterministic.
package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/identity/release"
)

// job is one run.
type job struct {
	version    string
	url        string // of the directory that will hold a copy of OUT; may be empty
	maintainer string
	signingKey string // path of the private key
	publicKey  release.Key
	time       time.Time // of the commit
	work, dir  string    // for temporary files, and for the release's
}

func main() {
	var j job
	flag.StringVar(&j.version, "version", "", "version, such as v1.2.0")
	flag.StringVar(&j.url, "url", "", "download address")
	flag.StringVar(&j.maintainer, "maintainer", "paas", "maintainer of the packages")
	flag.StringVar(&j.signingKey, "key", "", "Ed25519 SSH key that signs the release")
	out := flag.String("out", "dist", "output directory")
	binary := flag.String("binary", "", "write only the unsigned binary of one target to this file")
	flag.Parse()
	run := func() error { return j.run(*out, flag.Args()) }
	if *binary != "" {
		run = func() error { return j.writeBinary(*binary, flag.Arg(0)) }
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func (j *job) run(out string, targets []string) (err error) {
	if err := j.prepare(); err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	if j.work, err = os.MkdirTemp(out, ".work-"); err != nil {
		return err
	}
	defer os.RemoveAll(j.work)
	if j.work, err = filepath.Abs(j.work); err != nil {
		return err
	}
	j.dir = filepath.Join(j.work, "release")
	if err := os.Mkdir(j.dir, 0o755); err != nil {
		return err
	}
	manuals, err := j.manuals()
	if err != nil {
		return err
	}
	for _, text := range targets {
		goos, goarch, _ := strings.Cut(text, "/")
		fmt.Println("building", text)
		if err := j.buildTarget(target{goos, goarch}, manuals); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		if err := j.buildProvider(target{goos, goarch}); err != nil {
			return fmt.Errorf("%s: Terraform provider: %w", text, err)
		}
	}
	if err := j.writeInstaller("scripts/install.sh"); err != nil {
		return err
	}
	if err := j.sign(); err != nil {
		return err
	}
	return j.publish(out)
}

// writeBinary builds what "make build" would on the target, such as linux/arm64. It writes nothing into the clone.
func (j *job) writeBinary(path, text string) (err error) {
	if err := release.ValidateVersion(j.version); err != nil {
		return err
	}
	if j.work, err = os.MkdirTemp("", "paas-build-"); err != nil {
		return err
	}
	defer os.RemoveAll(j.work)
	goos, goarch, _ := strings.Cut(text, "/")
	binary, err := j.compile(target{goos, goarch})
	if err != nil {
		return err
	}
	return os.WriteFile(path, binary.data, 0o755)
}

// prepare checks the settings, and reads the public key and the time of the commit.
func (j *job) prepare() error {
	if err := release.ValidateVersion(j.version); err != nil {
		return err
	}
	j.url = strings.TrimSuffix(j.url, "/")
	if !regexp.MustCompile(`^(https?://[A-Za-z0-9._~:/%+\[\]-]+)?$`).MatchString(j.url) {
		return fmt.Errorf("RELEASE_URL %q is not an HTTP URL without a query", j.url)
	}
	public, err := os.ReadFile(j.signingKey + ".pub")
	if err != nil {
		return fmt.Errorf("read the public key of SIGNING_KEY: %w", err)
	}
	if j.publicKey, err = release.ParseKey(string(public)); err != nil {
		return err
	}
	text, err := output(nil, "git", "log", "-1", "--format=%ct")
	if err != nil {
		return err
	}
	seconds, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	j.time = time.Unix(seconds, 0).UTC()
	return err
}

// buildTarget writes a platform's archive, SBOM and packages.
func (j *job) buildTarget(t target, manuals []file) error {
	binary, err := j.compile(t)
	if err != nil {
		return err
	}
	notices, err := thirdPartyNotices(t, ".")
	if err != nil {
		return err
	}
	sbom, err := j.sbom(t, binary.data)
	if err != nil {
		return err
	}
	files := slices.Concat([]file{binary, {name: noticesFile, data: notices}}, manuals, licenseFiles())
	pack := tarGz
	if t.goos == "windows" {
		pack = zipped
	}
	archive, err := pack(files, j.time)
	if err != nil {
		return err
	}
	err = errors.Join(j.write(release.ArchiveName(j.version, t.goos, t.goarch), archive), j.write(j.name(t, "cdx.json"), sbom))
	if err != nil || t.goos != "linux" {
		return err
	}
	return j.buildPackages(t, files)
}

// licenseFiles returns the project's license, if the owner has chosen one.
func licenseFiles() []file {
	license, err := os.ReadFile("LICENSE")
	if err != nil {
		return nil
	}
	return []file{{name: "LICENSE", data: license}}
}

func (j *job) name(t target, extension string) string {
	return fmt.Sprintf("paas_%s_%s_%s.%s", j.version, t.goos, t.goarch, extension)
}

func (j *job) write(name string, data []byte) error {
	return os.WriteFile(filepath.Join(j.dir, name), data, 0o644)
}

// writeInstaller copies the script at path with the download address and the key filled in.
func (j *job) writeInstaller(path string) error {
	script, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	filled := strings.NewReplacer("{PAAS_RELEASE_URL:-}", "{PAAS_RELEASE_URL:-"+j.url+"}",
		"{PAAS_RELEASE_KEY:-}", "{PAAS_RELEASE_KEY:-"+string(j.publicKey)+"}").Replace(string(script))
	return j.write("install.sh", []byte(filled))
}

// sign writes the checksums and their signature, and verifies that as a node would.
func (j *job) sign() error {
	entries, err := os.ReadDir(j.dir)
	if err != nil {
		return err
	}
	var sums strings.Builder
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(j.dir, e.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), e.Name())
	}
	if err := j.write(release.SumsFile, []byte(sums.String())); err != nil {
		return err
	}
	_, err = output(nil, "ssh-keygen", "-q", "-Y", "sign", "-f", j.signingKey, "-n", release.Namespace,
		filepath.Join(j.dir, release.SumsFile))
	if err != nil {
		return err
	}
	signature, err := os.ReadFile(filepath.Join(j.dir, release.SignatureFile))
	if err != nil {
		return err
	}
	_, err = release.Verify([]release.Key{j.publicKey}, sums.String(), string(signature))
	return err
}

// publish moves the finished release into place.
func (j *job) publish(out string) error {
	final, latest := filepath.Join(out, j.version), filepath.Join(out, "latest")
	if err := os.Remove(latest); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.RemoveAll(final), os.Rename(j.dir, final), os.Symlink(j.version, latest)); err != nil {
		return err
	}
	fmt.Println("wrote", final)
	if j.url == "" {
		fmt.Println("RELEASE_URL is not set, so paas install and paas cluster upgrade need: --from", final)
	}
	return nil
}
