package command

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
)

// maxFormer is how many servers that left a context remembers.
const maxFormer = 8

// remember writes down which servers t's cluster has, and from which one that is known,
// if that is news. A server that left the cluster is the context's no more, also if it
// passed on the answer that says so, as that to its own removal: the one that answered
// takes its place, or another one. Whoever cannot write it asks the one that they know.
func (s Settings) remember(t *Target, servers []string, from string) {
	was := t.Server
	moved := t.moved(servers, from)
	if slices.Equal(t.Others, servers) && !moved {
		return
	}
	t.Others = servers
	_ = s.Change(func(f *ContextFile, _ *CredentialFile) error {
		if r, ok := f.Context[t.Name]; ok && r.Server == was {
			r.Server, r.Servers, r.Former = t.Server, servers, t.former
			f.Context[t.Name] = r
		}
		return nil
	})
}

// moved makes from t's server, or another one if from left as well, if t's own is an
// address that was one of the servers and is none any more. A name is its owner's to lead elsewhere,
// and of an address that no server ever called its own (loopback, a gateway's) nobody
// can say that it left.
func (t *Target) moved(servers []string, from string) bool {
	u, err := url.Parse(t.Server)
	if err != nil || t.Data != "" || len(servers) == 0 || !slices.Contains(t.Others, u.Host) || slices.Contains(servers, u.Host) {
		return false
	}
	if !slices.Contains(servers, from) {
		from = servers[0]
	}
	if _, err := netip.ParseAddr(u.Hostname()); err != nil {
		return false
	}
	t.former = append(slices.DeleteFunc(slices.Clone(t.former), func(o string) bool { return o == t.Server }), t.Server)
	t.former = t.former[max(0, len(t.former)-maxFormer):]
	u.Host = from
	t.Server = u.String()
	return true
}

// Reachable returns the URL of t's server, or of the one at host:port that a client has used in its place. A name or a
// gateway stays, because it may lead to several servers. So does the address of reported, which is a URL that the cluster
// has just sent: a floating address remains the best one even if another has connected sooner.
func (t *Target) Reachable(used, reported string) string {
	if strings.HasPrefix(reported, t.Server+"/") {
		return t.Server
	}
	if slices.Contains(t.Others, strings.TrimPrefix(t.Server, "https://")) && slices.Contains(t.Others, used) {
		return "https://" + used
	}
	return t.Server
}

// RemoteApp returns the app of a git URL at any current or former server of t's cluster, or "".
func (t *Target) RemoteApp(remote string) cluster.AppName {
	return cluster.UnitOfRepository(t.RemoteRepository(remote)).App
}

// RemoteRepository is like RemoteApp, but also returns the name of a project's repository.
func (t *Target) RemoteRepository(remote string) cluster.AppName {
	for _, server := range append([]string{t.Server}, t.former...) {
		if app := remoteRepository(remote, server); app != "" {
			return app
		}
	}
	for _, o := range t.Others {
		if app := remoteRepository(remote, "https://"+o); app != "" {
			return app
		}
	}
	return ""
}

// leadsAway reports whether a git URL leads to a server that left t's cluster.
func (t *Target) leadsAway(remote string) bool {
	return slices.ContainsFunc(t.former, func(server string) bool { return remoteRepository(remote, server) != "" })
}
