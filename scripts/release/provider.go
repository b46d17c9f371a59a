package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// providerSource is the source address of the Terraform provider, as in terraform/main.go.
const providerSource = "paas.local/paas/paas"

// buildProvider writes the archive with a platform's Terraform provider.
func (j *job) buildProvider(t target) error {
	path := filepath.Join(j.work, "provider")
	_, err := output(t.env(), "go", "-C", "terraform", "build", "-ldflags", "-s -w -X main.version="+j.version, "-o", path, ".")
	if err != nil {
		return err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	notices, err := thirdPartyNotices(t, "terraform")
	if err != nil {
		return err
	}
	return j.writeProvider(t, program, notices)
}

// providerVersion is packageVersion, except that a build without a tag is no prerelease, which Terraform would select
// only by its exact version.
func (j *job) providerVersion() string {
	if j.packageVersion() != j.version {
		return fmt.Sprintf("0.0.%d", j.time.Unix())
	}
	return strings.TrimPrefix(j.version, "v")
}

// writeProvider puts the layout of a file system mirror into one archive, because released nodes refuse checksums of
// files in directories.
func (j *job) writeProvider(t target, program, notices []byte) error {
	version := j.providerVersion()
	files := append([]file{{name: "terraform-provider-paas_v" + version, data: program, executable: true},
		{name: noticesFile, data: notices}}, licenseFiles()...)
	if t.goos == "windows" {
		files[0].name += ".exe"
	}
	for i := range files {
		files[i].name = fmt.Sprintf("%s/%s/%s_%s/%s", providerSource, version, t.goos, t.goarch, files[i].name)
	}
	archive, err := zipped(files, j.time)
	if err != nil {
		return err
	}
	return j.write(fmt.Sprintf("paas-terraform_%s_%s_%s.zip", j.version, t.goos, t.goarch), archive)
}
