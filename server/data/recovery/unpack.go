package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/backupfile"
	"paas/server/git"
	"paas/server/git/githost"
)

// Unpack reads b to its end. It creates its repositories in repos, and its images in the registry of the data directory dir.
func Unpack(ctx context.Context, b *backupfile.Reader, repos *git.Repositories, dir string) (*backupfile.Verified, error) {
	return b.Each(func(h backupfile.PartHead, body io.Reader) error {
		switch h.Kind {
		case backupfile.PartGit:
			return restoreRepository(ctx, b.State, repos, h, body)
		case backupfile.PartImage:
			p := registry.Piece{Content: h.Content, Size: h.Size, Body: body}
			if h.Known {
				p.Body = nil
			}
			return builder.Put(dir, p)
		}
		return backupfile.Damaged("it contains data that this version does not support").
			WithHint("restore it with the version that created it, or a newer one")
	})
}

// restoreRepository creates an app's repository with the refs in the state.
func restoreRepository(ctx context.Context, st *cluster.State, repos *git.Repositories, h backupfile.PartHead, pack io.Reader) error {
	app, err := st.RepositoryOwner(h.App)
	record := st.Repository(h.App)
	if err != nil || record == nil {
		return backupfile.Damaged("it contains a repository of an unknown app").Wrap(err)
	}
	if _, err := git.Check(ctx); err != nil {
		return err
	}
	repo, err := repos.Open(ctx, app)
	if err != nil {
		return err
	}
	cmd := repos.Command(ctx, []string{"GIT_DIR=" + repo}, "index-pack", "--stdin")
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stderr = repo, pack, &stderr
	if err := git.Run(ctx, cmd); err != nil {
		return errors.Join(fmt.Errorf("restore the repository of %s: git index-pack: %w: %.300s", h.App, err,
			control.PlainLine(stderr.String())), context.Cause(ctx))
	}
	if err := git.SetShallow(repo, h.Shallow); err != nil {
		return err
	}
	moves := git.Differences(nil, record, nil)
	if !repos.Complete(ctx, repo, githost.TipsOf(moves)) {
		return backupfile.Damaged("the repository of " + string(h.App) + " is incomplete")
	}
	return repos.MoveRefs(ctx, repo, moves)
}
