package git

import (
	"strconv"

	"paas/cluster"
)

// oldestMajor and oldestMinor are the oldest git version that pushes were tested with, from Ubuntu 20.04.
const oldestMajor, oldestMinor = 2, 25

var versionRE = cluster.Pattern(`\b(\d{1,4})\.(\d{1,4})(\.\d+)*`)

// checkVersion parses "git version 2.25.1", and refuses a version that is too old. Text without a version number
// passes, because distributions change it.
func checkVersion(said string) (version string, err error) {
	found := versionRE().FindStringSubmatch(said)
	if found == nil {
		return "", nil
	}
	major, _ := strconv.Atoi(found[1]) // at most four digits
	minor, _ := strconv.Atoi(found[2])
	if major > oldestMajor || major == oldestMajor && minor >= oldestMinor {
		return found[0], nil
	}
	return found[0], cluster.Invalid("git_old", "git %s is too old to receive pushes", found[0]).
		Because("git %d.%d or newer is required", oldestMajor, oldestMinor).
		WithHint("upgrade this host to Debian 11, Ubuntu 20.04 or later, or build a newer git: https://git-scm.com/downloads/linux")
}
