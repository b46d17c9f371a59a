package clitest

import (
	"strings"
	"testing"

	"paas/identity"
	"paas/internal/testutil/fixture"
)

// DataDir makes dir look like the data directory of a cluster, and returns it.
func DataDir(t *testing.T, dir string) string {
	t.Helper()
	fixture.AddFile(t, dir, "cluster.cbor", "x")
	return dir
}

// JoinString returns a join token of a. Its address is reserved for documentation.
func JoinString(a *identity.Authority) *identity.JoinString {
	id, secret, _ := identity.NewJoinSecret()
	return &identity.JoinString{Addresses: []string{"192.0.2.1:7443"}, Fingerprint: a.Fingerprint(), ID: id, Secret: secret}
}

// BadInputs returns values that only a free-text field should accept.
func BadInputs() []string {
	return []string{
		"; rm -rf /", "$(id)", "`id`", "| cat", "a && b", "a b", "a\nb", `'"<>&`, "%s%n", "*", "{{7*7}}",
		"-x", "--upload-pack=touch /tmp/x", "--", "-", "ext::sh -c id",
		"..", ".", "../../etc/passwd", "a/../b", "/etc/passwd/x", "%2e%2e", `..\..`, "blog/", "blog.git",
		"a\x00b", "\x00", "\x1b[31m", "\x7f", "bl\u043eg", "\uff42log", "blog\u202egolb", "blog\u200b", "\ufeffblog",
		"\U0001f4a9",
		strings.Repeat("a", 10_000), strings.Repeat("../", 3_400), "", " ", "bad\xff\xfe", "\xed\xa0\x80",
		"-1", "99999999999999999999", "1e309", "NaN", "0x10", "1.5", "null", "true", "[]",
	}
}
