package auth

import (
	"cmp"
	"context"
	"crypto/rsa"
	"fmt"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
)

const (
	// gitTicketPrefix begins the bearer that stands for an SSH key in requests to git's routes.
	gitTicketPrefix = "paas-git_"
	minRSABits      = 2048
	maxKeyBytes     = 8 << 10
)

func (s *credentialService) AddSSHKey(ctx context.Context, in api.AddSSHKey) (*cluster.Token, error) {
	key, comment, err := parseSSHKey(in.PublicKey)
	if err != nil {
		return nil, err
	}
	if checkTokenName(comment) != nil {
		comment = "ssh key"
	}
	scope := cluster.ScopeDeploy
	if in.ReadOnly {
		scope = cluster.ScopeRead
	}
	granting := ctx
	if actor := rest.ActorFrom(ctx); actor.Personal && in.Apps == nil {
		// A user's own key follows their roles, present and future: State.RightsOf limits it at each request.
		actor.Rights = &cluster.Rights{Role: scope.Role()}
		granting = rest.WithActor(ctx, actor)
	}
	t, err := s.grantDelegated(granting, api.CreateToken{Name: cmp.Or(in.Name, comment), Scope: scope, Apps: in.Apps, TTL: in.TTL,
		Password: in.Password})
	if err != nil {
		return nil, err
	}
	t.SSHKey = key
	made, err := s.create(ctx, t)
	if err != nil {
		return nil, err
	}
	if err := s.ssh.EnsureHostKey(control.AsPlatform(ctx)); err != nil {
		return nil, err
	}
	added := effectiveToken(s.Store.State(), &made.Token)
	return &added, nil
}

func (s *credentialService) SSHAccess(ctx context.Context) (*api.SSHAccess, error) {
	return s.ssh.Access(ctx)
}

// parseSSHKey parses one line of authorized_keys. Its errors do not repeat the text, which may be a private key.
func parseSSHKey(text string) (_ *cluster.SSHKey, comment string, _ error) {
	bad := cluster.Invalid("ssh_key", "the SSH key is not valid").
		WithHint("pass the .pub file of a key that you created with: ssh-keygen -t ed25519")
	text = strings.TrimSpace(text)
	switch {
	case strings.Contains(text, "PRIVATE KEY"):
		return nil, "", bad.Because("it is a private key")
	case len(text) > maxKeyBytes || strings.ContainsAny(text, "\r\n"):
		return nil, "", bad.Because("it must be one line of at most %d KiB", maxKeyBytes>>10)
	}
	key, comment, options, _, err := ssh.ParseAuthorizedKey([]byte(text))
	switch {
	case err != nil:
		return nil, "", bad.Because("it is not a public key in the format of OpenSSH")
	case len(options) > 0:
		return nil, "", bad.Because("options before the key type are not supported")
	}
	if err := checkKeyType(key); err != nil {
		return nil, "", bad.Because("%v", err)
	}
	return &cluster.SSHKey{PublicKey: strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))),
		Fingerprint: ssh.FingerprintSHA256(key)}, comment, nil
}

func checkKeyType(key ssh.PublicKey) error {
	switch key.Type() {
	case ssh.KeyAlgoED25519, ssh.KeyAlgoSKED25519, ssh.KeyAlgoSKECDSA256,
		ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521:
		return nil
	case ssh.KeyAlgoRSA:
		if key.(ssh.CryptoPublicKey).CryptoPublicKey().(*rsa.PublicKey).N.BitLen() < minRSABits {
			return fmt.Errorf("an RSA key must have at least %d bits", minRSABits)
		}
		return nil
	}
	return fmt.Errorf("keys of type %s are not supported", key.Type())
}

// GitTicket returns a bearer that acts as an SSH key on git's routes, for the given time or until the key is revoked.
// Every server accepts it.
func (a *Service) GitTicket(key cluster.TokenID, life time.Duration) (cluster.Redacted, error) {
	ticket, err := a.users.issue("git", key, time.Now().Add(life))
	return gitTicketPrefix + ticket, err
}

// keyOfTicket returns the SSH key of a valid bearer from GitTicket, or nil.
func (s *tokenService) keyOfTicket(bearer string) *cluster.Token {
	var id cluster.TokenID
	ticket, found := strings.CutPrefix(bearer, gitTicketPrefix)
	if !found || s.redeem("git", cluster.Redacted(ticket), &id) != nil {
		return nil
	}
	t, err := s.Store.State().Token(id)
	if err != nil || t.SSHKey == nil || t.Expired(time.Now()) {
		return nil
	}
	return t
}
