package sources

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"strings"

	"paas/cluster"
	"paas/server/git"
)

// openCatalog returns the repository of a catalog. done removes what was fetched.
func (m *Manager) openCatalog(c *cluster.Catalog) (_ *Remote, done func(), _ error) {
	if c.CA != "" && (!x509.NewCertPool().AppendCertsFromPEM([]byte(c.CA)) || strings.Contains(c.CA, "PRIVATE KEY")) {
		return nil, nil, cluster.Invalid("catalog", "the CA is not valid").
			Because("it must have PEM certificates, and no private key").WithHint("pass the CA certificate of the Git server")
	}
	token, err := []byte(nil), error(nil)
	if len(c.Token.Box) > 0 {
		if token, err = m.Sealer.Open(c.Token, c.TokenPurpose()); err != nil {
			return nil, nil, err
		}
	}
	source := &cluster.Source{URL: c.URL, Inside: c.Inside, Username: c.Username, CA: c.CA, Forge: cluster.ForgeNone}
	remote, done, err := m.openDraft(source, &owner{})
	if err == nil && token != nil {
		remote.endpoint.token = func(context.Context) (cluster.Redacted, error) { return cluster.Redacted(token), nil }
	}
	return remote, done, err
}

// CatalogHead returns the newest commit of a catalog's branch.
func (m *Manager) CatalogHead(ctx context.Context, c *cluster.Catalog) (string, error) {
	remote, done, err := m.openCatalog(c)
	if err != nil {
		return "", err
	}
	defer done()
	ref := "HEAD"
	if c.Branch != "" {
		ref = "refs/heads/" + c.Branch
	}
	refs, err := remote.list(ctx, remoteName, ref)
	if err != nil || refs[ref] != "" {
		return refs[ref], err
	}
	if refs, err = remote.Refs(ctx); err != nil {
		return "", err
	}
	if _, commit, err := findBranch(refs, c.Branch); err == nil {
		return commit, nil
	}
	return "", missingRef(refs, "branch", strings.TrimPrefix(ref, "refs/heads/")).
		WithFix("choose a branch", "paas templates add NAME URL --branch BRANCH")
}

// ReadCatalog fetches the commit of a catalog, and returns the files that choose selects. choose gets the size of each
// file by its path, and -1 for a symbolic link, which cannot be selected. Nothing stays on the disk.
func (m *Manager) ReadCatalog(
	ctx context.Context, c *cluster.Catalog, choose func(sizes map[string]int64) ([]string, error),
) (files map[string][]byte, err error) {
	remote, done, err := m.openCatalog(c)
	if err != nil {
		return nil, err
	}
	defer done()
	ref := ""
	if c.Branch != "" {
		ref = "refs/heads/" + c.Branch
	}
	err = remote.cache.with(ctx, remote.endpoint, ref, c.Commit, func(repo *clone) error {
		sizes, hashes, err := repo.listTree(ctx, c.Commit)
		if err != nil {
			return err
		}
		paths, err := choose(sizes)
		if err == nil {
			files, err = repo.readFiles(ctx, paths, sizes, hashes)
		}
		return err
	})
	return files, err
}

// maxTreeBytes limits the list of a commit's files, which a small repository can make arbitrarily long.
const maxTreeBytes = 32 << 20

// treeBuffer fails when it would exceed maxTreeBytes.
type treeBuffer struct {
	text     strings.Builder
	exceeded bool
}

func (b *treeBuffer) Write(p []byte) (int, error) {
	if b.exceeded = b.text.Len()+len(p) > maxTreeBytes; b.exceeded {
		return 0, bytes.ErrTooLarge
	}
	return b.text.Write(p)
}

// listTree returns the sizes of a commit's files and links, and the hashes of its regular files.
func (c *clone) listTree(ctx context.Context, commit string) (sizes map[string]int64, hashes map[string]string, _ error) {
	var out treeBuffer
	cmd := c.repos.Command(ctx, []string{"GIT_DIR=" + c.path}, "ls-tree", "-r", "-l", "-z", commit)
	cmd.Stdout = &out
	if err := git.Run(ctx, cmd); out.exceeded {
		return nil, nil, cluster.Invalid("catalog", "the repository has too many files").
			Because("their list exceeds %d MiB", maxTreeBytes>>20).WithHint("keep the templates in a repository of their own")
	} else if err != nil {
		return nil, nil, fmt.Errorf("list the files of commit %s: %w", commit, err)
	}
	sizes, hashes = map[string]int64{}, map[string]string{}
	for entry := range strings.SplitSeq(out.text.String(), "\x00") {
		info, name, _ := strings.Cut(entry, "\t")
		hash, size, permissions := "", int64(0), 0
		if _, err := fmt.Sscanf(info, "100%o blob %s %d", &permissions, &hash, &size); err == nil {
			sizes[name], hashes[name] = size, hash
		} else if strings.HasPrefix(info, "120000 ") {
			sizes[name] = -1
			delete(hashes, name)
		}
	}
	return sizes, hashes, nil
}

// readFiles returns the content of regular files that listTree has found.
func (c *clone) readFiles(ctx context.Context, paths []string, sizes map[string]int64, hashes map[string]string) (map[string][]byte, error) {
	var in, out bytes.Buffer
	for _, path := range paths {
		if hashes[path] == "" {
			return nil, fmt.Errorf("read %q: it is not a regular file", path)
		}
		in.WriteString(hashes[path] + "\n")
	}
	cmd := c.repos.Command(ctx, []string{"GIT_DIR=" + c.path}, "cat-file", "--batch=%(objectname)")
	cmd.Stdin, cmd.Stdout = &in, &out
	if err := git.Run(ctx, cmd); err != nil {
		return nil, fmt.Errorf("read the files of a catalog: %w", err)
	}
	files := map[string][]byte{}
	for _, path := range paths { // each is its hash, its content and a newline
		out.Next(len(hashes[path]) + 1)
		files[path] = out.Next(int(sizes[path]))
		out.Next(1)
	}
	return files, nil
}
