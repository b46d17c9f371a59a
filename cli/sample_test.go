package cli

import (
	"testing"

	"paas/internal/testutil/fixture"
)

// The sample's page suggests a commit, which must work even if git has no author configured.
func TestTheSampleTakesCommitsWithoutAnIdentity(t *testing.T) {
	home := t.TempDir()
	for k, v := range map[string]string{"HOME": home, "XDG_CONFIG_HOME": "", "GIT_CONFIG_NOSYSTEM": "1",
		"GIT_CEILING_DIRECTORIES": home} {
		t.Setenv(k, v)
	}
	t.Chdir(home)
	b := &bench{t: t, root: verbs(), env: map[string]string{"HOME": home}}
	if code, said := b.run([]string{"sample", "hello"}); code != 0 {
		t.Fatalf("exit %d: %s", code, said)
	}
	fixture.RunIn(t, "hello", "git", "commit", "--quiet", "--allow-empty", "--message=Change the page")
}
