package auth

import (
	"context"
	"net/url"

	"paas/cli/command"
	"paas/cluster"
)

// knownCluster returns the current context if at is another address of its cluster, such as a floating address, and the
// command names neither a token nor a CA. Otherwise it returns nil.
func knownCluster(ctx context.Context, in *command.Invocation, at *url.URL) *command.Target {
	if in.IsSet("token") || in.IsSet("ca") || in.IsSet("ca-fingerprint") || at.Scheme != "https" {
		return nil
	}
	known, err := in.FindTarget()
	if err != nil || known.Name == "" || known.Data != "" || known.Server == at.String() || signedBy(ctx, at, "", []byte(known.CA)) != nil {
		return nil
	}
	if client, err := known.Client(in.Version); err == nil {
		if _, err := client.Whoami(ctx); cluster.KindOf(err) == cluster.KindUnauthenticated {
			known.Token = "" // it has expired, so the user logs in again
		}
	}
	return known
}
