package recovery

import (
	"context"
	"fmt"
	"io"
	"strings"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
	"paas/server/data/backupfile"
	"paas/server/git"
	"paas/server/git/githost"
)

// addFunc adds a part to a backup.
type addFunc func(h backupfile.PartHead, body func(io.Writer) error) error

// packRepository gives add the part with all that an app's branches and tags lead to.
func (m *Manager) packRepository(ctx context.Context, st *cluster.State, app *cluster.App, add addFunc) error {
	repos := m.config.Git.Repositories()
	repo := repos.Path(app.Key())
	ends, err := git.Shallow(repo)
	if err == nil {
		err = add(backupfile.PartHead{Kind: backupfile.PartGit, App: app.Name, Shallow: ends}, func(w io.Writer) error {
			tips := strings.NewReader(strings.Join(tipsOf(st, app.Name), "\n") + "\n")
			return repos.Stream(ctx, []string{"GIT_DIR=" + repo}, tips, w, "pack-objects", "--revs", "--stdout", "--delta-base-offset", "-q")
		})
	}
	if err != nil {
		return fmt.Errorf("back up the repository of %s: %w", app.Name, err)
	}
	return nil
}

// tipsOf returns the hashes of the refs of an app that has a repository.
func tipsOf(st *cluster.State, app cluster.AppName) (tips []string) {
	for _, ref := range st.Repository(app).Refs {
		tips = append(tips, ref.Hash)
	}
	return tips
}

// packImage gives add a part for each piece of an image. The error is of KindNotFound if no server has the image.
func (m *Manager) packImage(ctx context.Context, image cluster.Image, add addFunc) error {
	err := m.config.Images.Read(ctx, image, func(p registry.Piece) error {
		return add(backupfile.PartHead{Kind: backupfile.PartImage, Content: p.Content, Size: p.Size}, func(w io.Writer) error {
			_, err := io.Copy(w, p.Body)
			return err
		})
	})
	if err != nil {
		return fmt.Errorf("back up image %s: %w", image.Repository, err)
	}
	return nil
}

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
	if err := repos.Stream(ctx, []string{"GIT_DIR=" + repo}, pack, io.Discard, "index-pack", "--stdin"); err != nil {
		return fmt.Errorf("restore the repository of %s: %w", h.App, err)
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
