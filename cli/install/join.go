package install

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/service"
	"paas/cluster"
	"paas/identity"
)

// joiner is the client's part of adding a node to a cluster. Without --join it does nothing.
type joiner struct {
	client  *api.Client     // nil unless the join token comes from the current context
	version string          // of the cluster if it is known, and otherwise of this program
	servers int             // before the join; 0 if unknown
	token   cluster.TokenID // that admit has created
}

// prepareJoin finds the cluster of --join, and records it in r.
func prepareJoin(ctx context.Context, in *command.Invocation, r *service.Request) (j *joiner, err error) {
	j = &joiner{version: in.Version}
	text := in.Env("PAAS_JOIN")
	switch {
	case r.Join == "" && text != "":
		return nil, cluster.Invalid("join", "PAAS_JOIN is set without --join").WithHint("add --join server or --join agent")
	case r.Join == "":
		return j, nil
	case text != "":
		token, err := identity.ParseJoinString(text)
		r.JoinToken, r.Cluster = text, token.Fingerprint
		return j, err
	case r.DryRun && len(in.ContextNames()) == 0 && !in.IsSet("context") && in.Env("PAAS_SERVER") == "":
		return j, nil // a new host knows no cluster, and a dry run needs no token
	}
	if in.Target, err = in.FindTarget(); err != nil {
		return nil, err
	}
	if j.client, err = in.Target.Client(in.Version); err != nil {
		return nil, err
	}
	in.Header()
	status, err := j.client.Status(ctx)
	if err != nil {
		return nil, err
	}
	j.version, j.servers = status.Version, status.Servers
	r.Cluster, _ = command.FingerprintOf(in.Target.CA) // unknown with a publicly trusted certificate
	return j, nil
}

func (j *joiner) addsSecondServer(r *service.Request, t target) bool {
	return r.Join == "server" && j.servers == 1 && !t.installed()
}

// admit creates a join token, unless r has one or the host is a node already.
func (j *joiner) admit(ctx context.Context, r *service.Request, t target) error {
	if j.client == nil || r.DryRun || t.installed() {
		return nil
	}
	create := api.CreateJoin{Role: identity.RoleServer, TTL: time.Hour}
	if r.Join == "agent" {
		create.Role = identity.RoleAgent
	}
	made, err := j.client.CreateJoin(ctx, create)
	if err != nil {
		return err
	}
	token, err := identity.ParseJoinString(made.Text)
	j.token, r.JoinToken, r.Cluster = made.ID, made.Text, token.Fingerprint
	return err
}

// revokeUnused revokes the token of admit unless a node has joined with it. If that fails, the token expires.
func (j *joiner) revokeUnused(ctx context.Context) {
	if j.token == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	all, _ := j.client.Joins(ctx)
	for _, token := range all {
		if token.ID == j.token && !token.Used() {
			_ = j.client.RevokeJoin(ctx, j.token)
		}
	}
}
