package version

import (
	"golang.org/x/mod/semver"

	"paas/cluster"
)

const (
	// Toolchain is the oldest version of Go that builds paas. It equals the go line of go.mod.
	Toolchain = "go1.27.4"
	// previousToolchain is the first patch of the previous major version that has the same security fixes.
	previousToolchain = "go1.26.12"

	// RebuildHint tells how to replace a binary for which OutdatedGo is true.
	RebuildHint = "build it again, and install that binary: GOTOOLCHAIN=" + Toolchain + " make install"
)

// OutdatedGo reports whether a result of runtime.Version lacks security fixes. It is false for an unknown version.
func OutdatedGo(v string) bool {
	v, oldest := goNumber(v), goNumber(Toolchain)
	if previous := goNumber(previousToolchain); semver.MajorMinor(v) == semver.MajorMinor(previous) {
		oldest = previous
	}
	return semver.IsValid(v) && semver.Compare(v, oldest) < 0
}

// OlderGo reports whether the version v of Go is older than other. It is false for an unknown version.
func OlderGo(v, other string) bool {
	return semver.IsValid(goNumber(v)) && semver.Compare(goNumber(v), goNumber(other)) < 0
}

var goNumberRE = cluster.Pattern(`^go([0-9.]+).*`)

// goNumber returns a version of Go in the form of package semver, without a suffix such as "rc1".
func goNumber(v string) string { return goNumberRE().ReplaceAllString(v, "v$1") }
