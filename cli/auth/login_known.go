package auth

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"paas/cli/command"
	"paas/cluster"
)

// reuseLogin gives t the CA and the token of the current context, and reports true, if at is another address of that
// cluster, such as a floating address. It does nothing if the user has named a token or a CA.
func reuseLogin(ctx context.Context, in *command.Invocation, t *command.Target, at *url.URL) bool {
	if in.IsSet("token") || in.IsSet("ca") || in.IsSet("ca-fingerprint") || in.Env("PAAS_TOKEN")+in.Env("PAAS_CA_FILE") != "" {
		return false
	}
	known, err := in.FindTarget()
	if err != nil || known.Name == "" || known.Data != "" || at.Scheme != "https" || known.Server == at.String() ||
		signedBy(ctx, at, "", []byte(known.CA)) != nil {
		return false
	}
	t.CA, t.Token = known.CA, known.Token
	if client, err := known.Client(in.Version); err == nil {
		if _, err := client.Whoami(ctx); cluster.KindOf(err) == cluster.KindUnauthenticated {
			t.Token = "" // it has expired, so the user logs in again
		}
	}
	// Git remotes find their context by its servers. One with a host name must therefore stay.
	t.Others = known.Others
	if !in.IsSet("name") && slices.Contains(known.Others, strings.TrimPrefix(known.Server, "https://")) {
		t.Name = known.Name
	}
	return true
}
