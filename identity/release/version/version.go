package version

import (
	"cmp"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"paas/cluster"
)

// describedRE matches the output of "git describe": a tag, and the number of commits after it.
var describedRE = cluster.Pattern(`^v?([0-9]+\.[0-9]+\.[0-9]+.*?)(?:-([0-9]+)-g[0-9a-f]+.*)?$`)

// Older reports whether version a precedes b. A version without a number, such as a commit's hash, has no order.
// A development build has none among the versions with its number, because its commit may be before or after their tags.
func Older(a, b string) bool {
	if (IsDevelopment(a) || IsDevelopment(b)) && NumberOf(a) == NumberOf(b) {
		return false
	}
	tagA, commitsA := parse(a)
	tagB, commitsB := parse(b)
	return tagA != "" && tagB != "" && cmp.Or(semver.Compare(tagA, tagB), cmp.Compare(commitsA, commitsB)) < 0
}

func parse(version string) (tag string, commits int) {
	m := describedRE().FindStringSubmatch(strings.TrimSuffix(version, "-dirty"))
	if m == nil {
		return "", 0
	}
	commits, _ = strconv.Atoi(m[2]) // 0 if there are none
	number, _, _ := strings.Cut(m[1], "-")
	return cmp.Or(semver.Canonical("v"+m[1]), semver.Canonical("v"+number)), commits
}
