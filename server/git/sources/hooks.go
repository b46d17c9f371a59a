package sources

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control/outgoing"
	"paas/server/git/forge"
)

// githubHook is the ID of the GitHub App's webhook.
const githubHook = "github"

func (m *Manager) ReceiveHook(_ context.Context, id string, header http.Header, body io.Reader) error {
	ids, secret, err := m.hookTargets(id)
	if err != nil {
		return err
	}
	start := &prefixWriter{}
	err = forge.Verify(header, io.TeeReader(body, start), secret)
	now := time.Now().UTC()
	if errors.Is(err, forge.ErrSignature) || errors.Is(err, forge.ErrUnsigned) {
		for _, id := range ids {
			m.trackerOf(id).update(func(a *api.SourceActivity) { a.HookRejectedAt = now })
		}
		return cluster.Errorf(cluster.KindUnauthenticated, "hook_signature", "the webhook delivery was rejected").Because("%s", err).
			WithHint("give the webhook the secret that paas source set prints")
	}
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return err
	}
	if err != nil {
		return cluster.Invalid("body", "the request could not be read").Wrap(err)
	}
	if id == githubHook {
		ids = ofRepository(m.Store.State(), ids, start.data)
	}
	for _, id := range ids {
		t := m.trackerOf(id)
		t.update(func(a *api.SourceActivity) { a.HookAt, t.hooked = now, true })
		wait.Notify(t.wake)
	}
	return nil
}

// prefixWriter keeps the first maxParsedBytes that are written to it.
type prefixWriter struct{ data []byte }

const maxParsedBytes = 256 << 10

func (w *prefixWriter) Write(p []byte) (int, error) {
	w.data = append(w.data, p[:min(len(p), maxParsedBytes-len(w.data))]...)
	return len(p), nil
}

// ofRepository returns those sources of the GitHub App that a delivery is about, or all if its body is cut off or names
// no repository. Waking all for each event would use up the App's rate limit. A renamed repository is still polled.
func ofRepository(st *cluster.State, ids []string, body []byte) []string {
	var event struct {
		Repository struct {
			Name string `json:"full_name"`
		}
	}
	if json.Unmarshal(body, &event) != nil || event.Repository.Name == "" {
		return ids
	}
	owners := ownersBySource(st)
	return slices.DeleteFunc(ids, func(id string) bool {
		return owners[id] == nil ||
			!strings.HasSuffix(strings.TrimSuffix(strings.ToLower(owners[id].Source.URL), ".git"), "/"+strings.ToLower(event.Repository.Name))
	})
}

// hookTargets returns the IDs of the sources that a webhook wakes, and its secret.
func (m *Manager) hookTargets(id string) (ids []string, secret cluster.Redacted, err error) {
	owners := ownersBySource(m.Store.State())
	if id == githubHook {
		for id, o := range owners {
			if o.Source.GitHubApp {
				ids = append(ids, id)
			}
		}
		secret, err = m.config.GitHub.HookSecret()
		return ids, secret, err
	}
	if owners[id] == nil {
		return nil, "", cluster.NotFound("hook", "webhook not found").WithFix("see an app's webhook URL", "paas source")
	}
	secret, err = m.hookSecret(owners[id].Source)
	return []string{id}, secret, err
}

func (m *Manager) hookSecret(s *cluster.Source) (cluster.Redacted, error) {
	secret, err := m.Sealer.Open(s.HookSecret, purpose(s, "hook"))
	return cluster.Redacted(secret), err
}

// hookURL uses the router's port, because forges do not trust the certificate of the API's own port.
func (m *Manager) hookURL(s *cluster.Source) string {
	id := s.ID
	if s.GitHubApp {
		id = githubHook
	}
	return m.HomeURL(m.Store.State()) + api.HookPath + id
}

// ensureHook creates the source's webhook unless it exists. If it cannot, it returns the reason.
func (m *Manager) ensureHook(ctx context.Context, s *cluster.Source, remote *Remote) (reason string) {
	host := remote.endpoint.url.Hostname()
	switch domain := m.Store.State().Settings().Domain; {
	case !remote.canPost():
		return "that needs a token for the API of GitHub, GitLab or Gitea"
	case domain.Private() && !cluster.Hostname(host).Private() && net.ParseIP(host) == nil:
		return host + " cannot reach the private domain " + string(domain)
	}
	client, err := remote.api(ctx)
	if err != nil {
		return outgoing.Excerpt(err.Error())
	}
	if s.ForgeHook != 0 {
		if exists, err := client.HasHook(ctx, s.ForgeHook); exists || err != nil {
			return ""
		}
	}
	secret, err := m.hookSecret(s)
	if err == nil {
		s.ForgeHook, err = client.CreateHook(ctx, m.hookURL(s), secret)
	}
	if err != nil {
		return outgoing.Excerpt(err.Error())
	}
	return ""
}

// deleteHook removes the webhook that paas created for a source that no longer exists. A webhook that stays gets 404.
func (m *Manager) deleteHook(ctx context.Context, o *owner) {
	s := o.Source
	if s.ForgeHook == 0 {
		return
	}
	var client *forge.Client
	e, err := m.endpointOf(s)
	if err == nil {
		client, err = (&Remote{endpoint: e, forge: s.Forge}).api(ctx)
	}
	if err == nil {
		err = client.DeleteHook(ctx, s.ForgeHook)
	}
	if err != nil && ctx.Err() == nil {
		m.Log.Warn("failed to delete the webhook of a removed source; delete it at the forge", o.logKey(), "err", err)
	}
}
