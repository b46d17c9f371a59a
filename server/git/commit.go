package git

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
)

// Describe returns the subject and the author of a commit, shortened to a line each. env gives access to objects in
// quarantine. It returns nil if git cannot read the commit, which a deploy of it then reports.
func (r *Repositories) Describe(ctx context.Context, repo, commit string, env []string) *cluster.CommitInfo {
	cmd := r.Command(ctx, append([]string{"GIT_DIR=" + repo}, env...), "log", "-1", "--no-show-signature", "--encoding=UTF-8",
		"--format="+infoFormat, commit, "--")
	var out strings.Builder
	cmd.Stdout = &out
	if Run(ctx, cmd) != nil {
		return nil
	}
	return parseInfo(out.String())
}

// infoFormat is the format of git log that parseInfo reads.
const infoFormat = "%<(100,trunc)%an%n%<(200,trunc)%s"

func parseInfo(out string) *cluster.CommitInfo {
	author, subject, _ := strings.Cut(out, "\n")
	return api.CleanCommitInfo(subject, author) // characters without width do not count for git
}
