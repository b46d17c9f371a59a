package sources

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
	"paas/server/git/forge"
	"paas/store/command"
)

// Remote is the repository of a source. It needs no Close, and is safe for concurrent use.
type Remote struct {
	endpoint   *endpoint
	forge      cluster.Forge
	cache      *cache
	folder     string // the app's setting
	dockerfile string // likewise
	detection  int    // likewise
}

// Open returns the source of an app or a project, or KindNotFound if it has none. It does not connect.
func (m *Manager) Open(u cluster.Unit) (*Remote, error) {
	st := m.Store.State()
	if app := st.LookupApp(u.App); app != nil {
		return m.open(appOwner(app))
	}
	p, _ := st.Project(u.Project)
	return m.open(projectOwner(p))
}

func (m *Manager) open(o *owner) (*Remote, error) {
	if o.Source == nil {
		return nil, command.NoSource(o.Unit)
	}
	e, err := m.endpointOf(o.Source)
	if err != nil {
		return nil, err
	}
	r := &Remote{endpoint: e, forge: o.Source.Forge, cache: m.trackerOf(o.Source.ID).cache, folder: o.folder()}
	if o.app != nil {
		r.dockerfile, r.detection = o.app.OwnBuildSettings().Dockerfile, releaseplan.Detection(m.Store.State(), o.app)
	}
	return r, nil
}

// purpose binds an encrypted value to its source and its use.
func purpose(s *cluster.Source, use string) string { return "source/" + s.ID + "/" + use }

func (m *Manager) endpointOf(s *cluster.Source) (*endpoint, error) {
	u, err := cluster.ParseSourceURL(s.URL)
	if err != nil {
		return nil, err
	}
	e := &endpoint{url: u, guard: m.Guard(s.Inside), quota: &m.quota, username: s.Username}
	if s.CA != "" {
		if e.roots = x509.NewCertPool(); !e.roots.AppendCertsFromPEM([]byte(s.CA)) || strings.Contains(s.CA, "PRIVATE KEY") {
			return nil, cluster.Invalid("git_source", "the CA is not valid").Because("it must have PEM certificates, and no private key")
		}
	}
	if s.GitHubApp {
		e.token = func(ctx context.Context) (cluster.Redacted, error) { return m.config.GitHub.Token(ctx, s.URL) }
	} else if len(s.Token.Box) > 0 {
		token, err := m.Sealer.Open(s.Token, purpose(s, "token"))
		if err != nil {
			return nil, err
		}
		e.token = func(context.Context) (cluster.Redacted, error) { return cluster.Redacted(token), nil }
	}
	if s.DeployKey != nil {
		e.key = &sshKey{host: s.DeployKey.HostKey}
		e.key.seed, err = m.Sealer.Open(s.DeployKey.Seed, purpose(s, "key"))
	}
	return e, err
}

// Refs returns the commits of all branches and tags by their full names.
func (r *Remote) Refs(ctx context.Context) (map[string]string, error) {
	return r.list(ctx, "--heads", "--tags", remoteName)
}

func (r *Remote) list(ctx context.Context, args ...string) (map[string]string, error) {
	// GIT_DIR keeps git from using a repository that contains the data directory.
	out, err := r.endpoint.run(ctx, r.cache.repos, []string{"GIT_DIR=" + os.DevNull}, append([]string{"ls-remote"}, args...)...)
	if err != nil {
		return nil, err
	}
	refs := map[string]string{}
	for line := range strings.SplitSeq(out, "\n") {
		if hash, name, ok := strings.Cut(line, "\t"); ok && deploy.HashRE().MatchString(hash) {
			refs[strings.TrimSuffix(name, "^{}")] = hash // the commit of an annotated tag follows the tag
		}
	}
	return refs, nil
}

// findBranch returns the branch that deploys, and its commit. "" stands for main, or else master.
func findBranch(refs map[string]string, branch string) (name, commit string, err error) {
	for _, name := range []string{cmp.Or(branch, "main"), cmp.Or(branch, "master")} {
		if commit := refs["refs/heads/"+name]; commit != "" {
			return name, commit, nil
		}
	}
	return "", "", missingRef(refs, "branch", cmp.Or(branch, "main")).WithFix("choose a branch", "paas source set URL --branch BRANCH")
}

// missingRef returns an error that lists some branches, those with a similar name first.
func missingRef(refs map[string]string, kind, name string) *cluster.Error {
	var branches []string
	for _, ref := range slices.Sorted(maps.Keys(refs)) {
		if branch, ok := strings.CutPrefix(ref, "refs/heads/"); ok {
			branches = append(branches, fmt.Sprintf("%.60s", control.PlainLine(branch)))
		}
	}
	e := cluster.NotFound(codeRef, "the repository has no %s %.100q", kind, name)
	if near := cluster.Nearest(name, branches); len(near) > 0 {
		return e.Because("nearest: %s", strings.Join(near, ", "))
	}
	if len(branches) == 0 {
		return e.Because("it has no branches")
	}
	return e.Because("its branches include %s", strings.Join(branches[:min(5, len(branches))], ", "))
}

// Fetch brings a commit into the cache. ref points to it, and may be "". It fails unless exactly that commit arrives.
func (r *Remote) Fetch(ctx context.Context, ref, commit string) error {
	return r.cache.with(ctx, r.endpoint, ref, commit, func(*clone) error { return nil })
}

// api returns a client for the forge, or errors.ErrUnsupported for a plain Git server.
func (r *Remote) api(ctx context.Context) (*forge.Client, error) {
	if r.forge == cluster.ForgeNone {
		return nil, fmt.Errorf("%s has no API of GitHub, GitLab or Gitea: %w", r.endpoint.url.Host, errors.ErrUnsupported)
	}
	token, err := r.endpoint.currentToken(ctx)
	if err != nil {
		return nil, err
	}
	return r.endpoint.client(r.forge, token), nil
}

// PullRequests returns all open pull requests, or an error. For a plain Git server it wraps errors.ErrUnsupported.
func (r *Remote) PullRequests(ctx context.Context) ([]forge.PullRequest, error) {
	client, err := r.api(ctx)
	if err != nil {
		return nil, err
	}
	return client.PullRequests(ctx)
}

// AuthorAccess returns the access of a pull request's author to the repository.
func (r *Remote) AuthorAccess(ctx context.Context, pr forge.PullRequest) (forge.Access, error) {
	client, err := r.api(ctx)
	if err != nil {
		return forge.AccessUnknown, err
	}
	return client.AuthorAccess(ctx, pr)
}

// PostStatus sets a commit status. It does nothing without a forge or a token.
func (r *Remote) PostStatus(ctx context.Context, commit string, s forge.Status) error {
	if !r.canPost() {
		return nil
	}
	client, err := r.api(ctx)
	if err != nil {
		return err
	}
	return client.PostStatus(ctx, commit, s)
}

func (r *Remote) canPost() bool { return r.forge != cluster.ForgeNone && r.endpoint.token != nil }

func hasCode(err error, code string) bool {
	e, ok := errors.AsType[*cluster.Error](err)
	return ok && e.Code == code
}
