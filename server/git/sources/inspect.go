package sources

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"paas/api"
	"paas/builder/inspect"
	"paas/cluster"
	"paas/server/control"
)

// inspectTime limits the fetch of a repository for which a user waits.
const inspectTime = time.Minute

func (m *Manager) InspectRepository(ctx context.Context, in api.InspectRepository) (*api.Inspection, error) {
	settings := in.Build.Apply(cluster.BuildSettings{})
	folder, err := cluster.ParseFolder(in.Folder)
	if err != nil {
		return nil, err
	}
	if err := settings.Validate(); err != nil {
		return nil, err
	}
	if err := checkInspection(in); err != nil {
		return nil, err
	}
	o := appOwner(&cluster.App{Folder: folder})
	s, err := m.draft(ctx, o, in.RepositoryAccess)
	if err != nil {
		return nil, err
	}
	if in.GitHubApp {
		s.GitHubApp, s.Forge = true, cluster.ForgeGitHub
	}
	remote, done, err := m.openDraft(s, o)
	if err != nil {
		return nil, err
	}
	defer done()
	dir, err := os.MkdirTemp(m.config.TempDir, "inspect-")
	if err != nil {
		return nil, fmt.Errorf("create a directory for the repository: %w", err)
	}
	defer func() { _ = control.RemoveTree(dir) }() // the next start empties the temporary directory
	ctx, cancel := context.WithTimeout(ctx, inspectTime)
	defer cancel()
	ref, commit, err := remote.resolve(ctx, "", in.Branch)
	if err == nil {
		err = remote.Fetch(ctx, ref, commit)
	}
	if err == nil {
		err = unpack(ctx, &treeWalk{Remote: remote, trusted: true, keepPointers: true}, commit, dir)
	}
	if err != nil {
		return nil, err
	}
	found, err := inspect.Directory(dir, folder, settings)
	return (*api.Inspection)(found), err
}

func checkInspection(in api.InspectRepository) error {
	refused := cluster.Invalid("git_source", "the repository cannot be inspected")
	switch u, err := cluster.ParseSourceURL(in.URL); {
	case err != nil:
		return err
	case !strings.HasPrefix(u.Scheme, "http"):
		return refused.Because("an SSH URL needs the deploy key of an app").WithHint("deploy it without a check, or use its https:// URL")
	case in.GitHubApp && (in.Token != "" || in.CA != ""):
		return refused.Because("the GitHub App takes no token or CA certificate")
	case in.Branch != "":
		return cluster.ValidateBranch(in.Branch)
	}
	return nil
}
