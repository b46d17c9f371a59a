//go:build !linux

package doctor

import (
	"context"
	"strings"

	"paas/cli/command"
	"paas/cli/display"
)

// checkHost checks git, the only program that the client needs.
func checkHost(ctx context.Context, _ string) []display.Finding {
	version, err := command.Git(ctx, "", "version")
	if err != nil {
		return []display.Finding{display.Broken("git", err)}
	}
	return []display.Finding{display.Fine("git", "git %s", strings.TrimPrefix(version, "git version "))}
}

func checkLocalStart(context.Context, string) []display.Finding { return nil }

func clockUnsynchronized() bool { return false }
