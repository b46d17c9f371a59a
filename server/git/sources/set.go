package sources

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/outgoing"
	"paas/server/deploy/releaseplan"
	"paas/server/git/forge"
	"paas/store/command"
)

func (m *Manager) SetSource(ctx context.Context, name cluster.AppName, in api.SourceSettings) (*api.SourceSetup, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if in.Files != nil {
		return nil, cluster.Invalid("git_source", "the source was not set").Because("only a project has Compose files").
			WithFix("select one", "paas source set URL -p PROJECT --file FILE")
	}
	err = cmp.Or(command.CheckLevel(st, command.SetSource{}), command.CheckSourceApp(app))
	var first []command.Command
	if update := m.buildUpdate(ctx, app, in); err == nil && update != nil { // first, because a new source deploys immediately
		first = append(first, *update)
		_, err = releaseplan.Simulate(st, first...)
	}
	if err != nil {
		return nil, err
	}
	return m.set(ctx, appOwner(app), in, first)
}

// set checks a source with its server, and stores it after the commands of first.
func (m *Manager) set(ctx context.Context, o *owner, in api.SourceSettings, first []command.Command) (*api.SourceSetup, error) {
	if err := m.checkSettings(ctx, o, in); err != nil {
		return nil, err
	}
	s, err := m.draft(ctx, o, in.RepositoryAccess)
	if err != nil {
		return nil, err
	}
	if in.GitHubApp {
		s.GitHubApp, s.Token, s.Username, s.Forge = true, cluster.Secret{}, "", cluster.ForgeGitHub
	}
	if in.After != nil {
		s.After = *in.After
	}
	remote, done, err := m.openDraft(s, o)
	if err != nil {
		return nil, err
	}
	defer done()
	out := &api.SourceSetup{}
	activity, err := m.verify(ctx, o, s, remote, in, out)
	if err != nil {
		return nil, err
	}
	if err := m.store(ctx, o, s, remote, in, first, out); err != nil {
		return nil, err
	}
	m.trackerOf(s.ID).update(func(a *api.SourceActivity) { a.Branch, a.Head, a.Error = activity.Branch, activity.Head, nil })
	status, err := m.status(ctx, o.Unit)
	if err != nil {
		return nil, err
	}
	out.SourceStatus = *status
	return out, nil
}

// checkSettings refuses what is wrong without asking the Git server.
func (m *Manager) checkSettings(ctx context.Context, o *owner, in api.SourceSettings) error {
	var errs []error
	if in.Branch != "" {
		errs = append(errs, cluster.ValidateBranch(in.Branch))
	}
	if in.Forge != "" {
		errs = append(errs, in.Forge.Validate())
	}
	if in.After != nil {
		errs = append(errs, cluster.ValidateChecks(*in.After))
		if slices.Contains(*in.After, statusContext(o.Unit)) {
			errs = append(errs, cluster.Invalid("git_source", "%s cannot wait for %s", o.Unit, statusContext(o.Unit)).Because("it is its own status"))
		}
	}
	if in.GitHubApp {
		errs = append(errs, m.Authorize(command.SetSource{By: m.By(ctx), App: o.App, Project: o.Project, Source: cluster.Source{GitHubApp: true}}))
		if in.Token != "" || in.Username != "" || in.Forge != "" && in.Forge != cluster.ForgeGitHub || !strings.HasPrefix(in.URL, "http") {
			errs = append(errs, cluster.Invalid("git_source", "the source is not valid").
				Because("the GitHub App needs an https:// URL, and takes no token, user name or other forge"))
		}
	}
	return cmp.Or(errs...)
}

// buildUpdate returns the command that changes the app's directory and build settings, or nil if the request has neither.
func (m *Manager) buildUpdate(ctx context.Context, app *cluster.App, in api.SourceSettings) *command.UpdateApp {
	c := &command.UpdateApp{By: m.By(ctx), Name: app.Name, Folder: in.Folder}
	if in.Build != nil {
		c.Build = new(in.Build.Apply(app.OwnBuildSettings()))
	} else if in.Folder == nil {
		return nil
	}
	return c
}

// draft returns the source for a request, without a forge if it is new. For the URL of the present source, it keeps the
// settings that the request does not have.
func (m *Manager) draft(ctx context.Context, o *owner, in api.RepositoryAccess) (*cluster.Source, error) {
	u, err := cluster.ParseSourceURL(in.URL)
	if err != nil {
		return nil, err
	}
	token := in.Token.Reveal()
	if len(token) > cluster.MaxSourceTokenBytes || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, cluster.Invalid("git_source", "the token is not valid").
			Because("it must have at most %d printable ASCII characters, and no spaces", cluster.MaxSourceTokenBytes)
	}
	s := &cluster.Source{ID: newID(), URL: u.String(), Forge: cluster.ForgeNone}
	if o.Source != nil && o.Source.URL == s.URL {
		s = new(*o.Source)
	} else if s.HookSecret, err = m.Sealer.Seal([]byte(forge.NewSecret().Reveal()), purpose(s, "hook")); err != nil {
		return nil, err
	}
	s.Inside = s.Inside || rest.ActorFrom(ctx).May(cluster.RoleOwner, "")
	if in.CA != "" && in.CA != s.CA { // stored credentials are only for the server that they were given for
		s.CA, s.Token, s.GitHubApp = in.CA, cluster.Secret{}, false
	}
	if token == "" && in.Username != "" {
		return nil, cluster.Invalid("git_source", "a user name needs a token").WithFlags("pass the token separately", "token=-")
	}
	if token != "" {
		s.Username, s.GitHubApp = in.Username, false
		if s.Token, err = m.Sealer.Seal([]byte(token), purpose(s, "token")); err != nil {
			return nil, err
		}
	}
	if u.Scheme == "ssh" && s.DeployKey == nil {
		if s.DeployKey, err = m.offerKey(o.Unit, s); err != nil {
			return nil, err
		}
	}
	return s, s.Validate()
}

// offeredKey is a deploy key that is not in the state yet.
type offeredKey struct {
	born int64 // of the app
	url  string
	seed []byte
}

// offerKey returns a new deploy key. The first attempt to use it fails and shows it to the user, so later attempts get
// the same one. A failure changes no state, so another leader offers another key.
func (m *Manager) offerKey(u cluster.Unit, s *cluster.Source) (*cluster.DeployKey, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := m.offered[u]
	if born := m.Store.State().BornOf(u.App); k.url != s.URL || k.born != born {
		k = offeredKey{born: born, url: s.URL, seed: make([]byte, ed25519.SeedSize)}
		_, _ = rand.Read(k.seed) // never fails
		m.offered[u] = k
	}
	signer, err := (&sshKey{seed: k.seed}).signer()
	if err != nil {
		return nil, err
	}
	seed, err := m.Sealer.Seal(k.seed, purpose(s, "key"))
	return &cluster.DeployKey{Seed: seed, Public: authorizedKey(signer.PublicKey())}, err
}

// openDraft returns the Remote of a source that is not in the state. done removes its cache.
func (m *Manager) openDraft(s *cluster.Source, o *owner) (_ *Remote, done func(), _ error) {
	e, err := m.endpointOf(s)
	if err != nil {
		return nil, nil, err
	}
	c := m.newCache(newID())
	return &Remote{endpoint: e, forge: s.Forge, cache: c, folder: o.folder()}, func() { m.removeCache(c) }, nil
}

// verify asks the server for the branch and the kind of forge, and completes s.
func (m *Manager) verify(
	ctx context.Context, o *owner, s *cluster.Source, remote *Remote, in api.SourceSettings, out *api.SourceSetup,
) (a api.SourceActivity, err error) {
	refs, err := remote.Refs(ctx)
	if err != nil {
		return a, err
	}
	in.Branch = cmp.Or(in.Branch, o.Branch)
	if a.Branch, a.Head, err = findBranch(refs, in.Branch); err != nil {
		return a, err
	}
	e := remote.endpoint
	if s.DeployKey != nil {
		s.DeployKey = &cluster.DeployKey{Seed: s.DeployKey.Seed, Public: s.DeployKey.Public, HostKey: e.key.host}
	}
	if e.token != nil && e.url.Scheme == "http" {
		out.Warnings = append(out.Warnings, "the token is sent unencrypted; use an https:// URL if the server has one")
	}
	// A known forge stays until --forge names another, so that an outage of its API cannot turn it into a plain server.
	if known := s.Forge != cluster.ForgeNone; !known || in.Token != "" || in.Forge != "" {
		if known {
			in.Forge = cmp.Or(in.Forge, s.Forge)
		}
		var warning string
		if s.Forge, warning, err = detectForge(ctx, e, in.Forge); err != nil {
			return a, err
		}
		if warning != "" {
			out.Warnings = append(out.Warnings, warning)
		}
	}
	remote.forge = s.Forge
	if err := s.Validate(); err != nil {
		return a, err
	}
	_, _, err = remote.awaited(ctx, a.Head, s.After)
	return a, err
}

// detectForge returns the forge whose API knows the repository. chosen is "" or the only candidate.
func detectForge(ctx context.Context, e *endpoint, chosen cluster.Forge) (_ cluster.Forge, warning string, _ error) {
	token, err := e.currentToken(ctx)
	if err != nil || chosen == cluster.ForgeNone || chosen == "" && token == "" && e.key != nil {
		return cluster.ForgeNone, "", err
	}
	candidates := forge.Candidates(e.webURL().Host)
	if chosen != "" {
		candidates = []cluster.Forge{chosen}
	}
	var cause error
	for _, kind := range candidates {
		err := e.client(kind, token).Probe(ctx)
		if err == nil {
			return kind, "", nil
		}
		// Servers let git read a public repository with any token.
		if forge.HasStatus(err, http.StatusUnauthorized) && e.client(kind, "").Probe(ctx) == nil {
			return "", "", e.failure(codeAccess).Because("the server's API rejected the token").
				WithHint("check that the token has not expired; the repository is public, and also works without one")
		}
		if cause == nil || forge.HasStatus(cause, http.StatusNotFound) {
			cause = err
		}
	}
	if chosen != "" {
		return "", "", apiError(cause)
	}
	return cluster.ForgeNone, fmt.Sprintf("no API of GitHub, GitLab or Gitea is available, so there are no commit statuses "+
		"or pull requests (%s)", outgoing.Excerpt(cause.Error())), nil
}

// store creates the webhook and saves the source. If that fails, it deletes the new webhook.
func (m *Manager) store(
	ctx context.Context, o *owner, s *cluster.Source, remote *Remote, in api.SourceSettings, first []command.Command, out *api.SourceSetup,
) (err error) {
	hadHook := s.ForgeHook
	if !in.NoHook && !s.GitHubApp {
		if reason := m.ensureHook(ctx, s, remote); reason != "" {
			out.Warnings = append(out.Warnings, "no webhook was created: "+reason)
		}
	}
	if st := m.Store.State(); s.ForgeHook != 0 || s.GitHubApp {
		if domain := st.Settings().Domain; !domain.Private() && !m.HasPublicCertificate(st, domain) {
			fix := cluster.NewFix("to get one", "paas settings set acme-email=EMAIL").
				After("webhooks fail until %s has a public certificate, so paas polls for commits", domain)
			out.Warnings, out.Fixes = append(out.Warnings, fix.String()), append(out.Fixes, fix)
		}
	} else {
		out.HookSecret, err = m.hookSecret(s)
	}
	for _, c := range append(first, command.SetSource{By: m.By(ctx), App: o.App, Project: o.Project, Source: *s, Branch: in.Branch,
		Pause: in.Paused, Files: in.Files}) {
		if err == nil {
			_, err = m.Store.Propose(ctx, c)
		}
	}
	if err != nil && s.ForgeHook != hadHook {
		ctx, cancel := control.CleanupContext(ctx)
		defer cancel()
		m.deleteHook(ctx, &owner{Unit: o.Unit, Source: s})
	}
	if err == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.offered, o.Unit)
	}
	return err
}
