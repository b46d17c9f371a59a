package cache

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// policyNames end the names of directories. A directory without one was written by a version that also stored
// responses to logged-in users, and is removed. Change these names when the rules of Cacheability get stricter.
var policyNames = [...]string{ImmutableOnly: "immutable", Shared: "shared"}

// scopeDir returns the directory of a scope: APP.EDITION.POLICY.
func scopeDir(s Scope) string {
	return string(s.App) + "." + strconv.FormatInt(s.Edition, 10) + "." + policyNames[s.Policy]
}

func scopeOf(name string) (Scope, bool) {
	app, rest, _ := strings.Cut(name, ".")
	edition, policy, _ := strings.Cut(rest, ".")
	n, err := strconv.ParseInt(edition, 10, 64)
	p := slices.Index(policyNames[:], policy)
	if err != nil || app == "" || p < 0 {
		return Scope{}, false
	}
	return Scope{cluster.AppName(app), n, Policy(p)}, true
}

// fileName derives the file name of an entry from its key and, if it varies by them, the accepted codings.
func fileName(key, codings string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%s", codings, key))
	return hex.EncodeToString(sum[:16])
}
