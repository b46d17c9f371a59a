package command

import (
	"time"

	"paas/cluster"
)

// drawCredential uses the token IDs of drawToken, so that its commands also revoke rules and keys.
func (g *commands) drawCredential() Command {
	t := token(pick[cluster.TokenID](g.t, "token", "000000000001", "000000000002", "000000000003"), cluster.ScopeDeploy)
	by := g.by()
	t.ExpiresAt = by.At.Add(time.Hour)
	switch pick(g.t, "credential", "rule", "job", "key", "host key", "app", "no app") {
	case "rule":
		t.CI = &cluster.CIRule{Issuer: "https://ci.example.com", Claims: map[string]string{cluster.ClaimRepositoryID: "1"}}
	case "job":
		t.Rule = pick[cluster.TokenID](g.t, "rule", "000000000001", "000000000002")
	case "key":
		t.SSHKey = &cluster.SSHKey{PublicKey: "ssh-ed25519 AAAA", Fingerprint: "SHA256:a"}
	case "host key":
		return SetHostKey{By: by, Key: cluster.HostKey{PublicKey: "ssh-ed25519 AAAA", Seed: sealed("seed")}}
	case "app":
		return SetGitHubApp{By: by, App: cluster.GitHubApp{URL: cluster.GitHubURL, ID: 7, Name: "paas", Owner: "acme",
			PageURL: cluster.GitHubURL + "/apps/paas", PrivateKey: sealed("key")}}
	default:
		return RemoveGitHubApp{By: by}
	}
	return CreateToken{By: by, Token: t}
}
