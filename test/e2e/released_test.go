//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"paas/internal/testutil/fixture"
)

// The released commits, from which every later version must upgrade.
const firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease = "f6c8638", "fe16b46", "1f2dbb25", "f9b2008f", "0823e46d"

const lastRelease = fifthRelease

// releasedProgram builds a commit from the history, unless PAAS_RELEASED_BINARY names its program.
func releasedProgram(t *testing.T, commit string) string {
	t.Helper()
	if program := os.Getenv("PAAS_RELEASED_BINARY"); program != "" {
		return program
	}
	return buildAt(t, commit, ".")
}

// buildAt builds a package or a file in the module of a commit, and returns the program.
func buildAt(t *testing.T, commit, target string) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		fixture.Missing(t, "needs commit %s; run: git fetch --unshallow", commit)
	}
	dir := t.TempDir()
	source, program := filepath.Join(dir, "source"), filepath.Join(dir, "paas")
	for _, c := range [][]string{
		{"git", "worktree", "add", "--detach", source, commit},
		{"go", "build", "-C", source, "-trimpath", "-o", program, target},
		{"git", "worktree", "remove", "--force", source},
	} {
		fixture.Run(t, exec.Command(c[0], c[1:]...))
	}
	return program
}
