package auth

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/netip"
	"net/url"
	"strings"
	"time"

	fido "github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/store/command"
)

// passkeyWait is the time that a user has to respond to a WebAuthn challenge.
const passkeyWait = 5 * time.Minute

const ticketLogin, ticketPasskey = "passkey-login", "new-passkey"

// responsePolicy accepts the authenticators that do not sort the keys of their CBOR maps.
var responsePolicy = fido.ResponsePolicy{AllowNonCanonicalKeyOrder: true}

// challenge is the content of a ticket that carries a WebAuthn challenge and the browser's origin.
type challenge struct {
	Origin  string               `json:"origin"`
	AskedAt time.Time            `json:"asked_at"`
	Session webauthn.SessionData `json:"session"`
}

// redeemedChallenge is a challenge from a valid ticket, with the relying party of its origin.
type redeemedChallenge struct {
	challenge
	party *webauthn.WebAuthn
	host  string
}

// relyingParty returns the WebAuthn relying party and the host name for an origin. Its ID is the full host name. Pages
// on subdomains, such as apps, have other origins, so their responses are rejected.
func relyingParty(origin string) (*webauthn.WebAuthn, string, error) {
	refused := cluster.Invalid("origin", "passkeys are not available at this address")
	u, err := url.Parse(origin)
	if err != nil || u.Host == "" || u.Scheme+"://"+u.Host != origin {
		return nil, "", refused.Because("%q is not a valid origin", origin)
	}
	host := strings.ToLower(u.Hostname())
	local := host == "localhost" || strings.HasSuffix(host, ".localhost")
	if _, err := netip.ParseAddr(host); err == nil {
		return nil, "", refused.Because("passkeys require a domain, not the IP address %s", host).
			WithHint("open the dashboard at its domain")
	}
	if u.Scheme != "https" && (u.Scheme != "http" || !local) {
		return nil, "", refused.Because("passkeys require HTTPS").
			WithHint("open the dashboard at https://" + u.Host)
	}
	party, err := webauthn.New(&webauthn.Config{RPID: host, RPDisplayName: "paas", RPOrigins: []string{origin},
		AttestationPreference: fido.PreferNoAttestation, Response: responsePolicy,
		AuthenticatorSelection: fido.AuthenticatorSelection{ResidentKey: fido.ResidentKeyRequirementRequired,
			RequireResidentKey: fido.ResidentKeyRequired(),
			UserVerification:   fido.VerificationRequired}})
	if err != nil {
		return nil, "", refused.Because("%s is not a valid domain for passkeys", host).Wrap(err)
	}
	return party, host, nil
}

// webauthnUser adapts a user to webauthn.User, with the passkeys of one host.
type webauthnUser struct {
	*cluster.User
	id   []byte
	host string
}

// webauthnUserOf returns u with a hashed user handle, which reveals nothing to a finder of the user's device.
func (s *userService) webauthnUserOf(u *cluster.User, host string) webauthnUser {
	sum := sha256.Sum256([]byte("passkeys/" + string(s.Store.State().Settings().ID) + "/" + string(u.Name)))
	return webauthnUser{u, sum[:], host}
}

func (u webauthnUser) WebAuthnID() []byte          { return u.id }
func (u webauthnUser) WebAuthnName() string        { return string(u.Name) }
func (u webauthnUser) WebAuthnDisplayName() string { return string(u.Name) }

func (u webauthnUser) WebAuthnCredentials() (all []webauthn.Credential) {
	for _, k := range u.Passkeys {
		if k.Host == u.host {
			all = append(all, webauthn.Credential{ID: k.ID, PublicKey: k.PublicKey,
				Flags: webauthn.CredentialFlags{BackupEligible: k.Synced}})
		}
	}
	return all
}

// issueChallenge puts a challenge into a ticket, so that any server can verify the response.
func (s *userService) issueChallenge(purpose, origin string, options any, session *webauthn.SessionData) (*api.PasskeyQuestion, error) {
	text, err := json.Marshal(options)
	if err != nil {
		return nil, err
	}
	now := time.Now().UTC()
	ticket, err := s.issue(purpose, challenge{origin, now, *session}, now.Add(passkeyWait))
	if err != nil {
		return nil, err
	}
	return &api.PasskeyQuestion{Options: string(text), Ticket: ticket}, nil
}

// redeemChallenge returns the challenge in the ticket of a browser's response.
func (s *userService) redeemChallenge(purpose string, in api.PasskeyResponse) (*redeemedChallenge, error) {
	var q challenge
	if err := s.redeem(purpose, in.Ticket, &q); err != nil {
		return nil, err
	}
	party, host, err := relyingParty(q.Origin)
	if err != nil {
		return nil, err
	}
	return &redeemedChallenge{q, party, host}, nil
}

func (s *userService) AskPasskey(_ context.Context, in api.PasskeyOrigin) (*api.PasskeyQuestion, error) {
	party, _, err := relyingParty(in.Origin)
	if err != nil {
		return nil, err
	}
	options, session, err := party.BeginDiscoverableLogin(webauthn.WithUserVerification(fido.VerificationRequired))
	if err != nil {
		return nil, err
	}
	return s.issueChallenge(ticketLogin, in.Origin, options.Response, session)
}

func (s *userService) UsePasskey(ctx context.Context, in api.UsePasskey) (*api.NewToken, error) {
	if err := checkTokenName(in.Name); err != nil {
		return nil, err
	}
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return nil, err
	}
	q, err := s.redeemChallenge(ticketLogin, in.PasskeyResponse)
	if err != nil {
		return nil, err
	}
	wrong := cluster.Errorf(cluster.KindUnauthenticated, api.CodeWrongPasskey, "sign-in failed").
		Because("this passkey is not registered").
		WithHint("sign in with your password, and add the passkey on your account page")
	answer, err := fido.ParseCredentialRequestResponseBytes([]byte(in.Credential.Reveal()), fido.WithResponsePolicy(responsePolicy))
	if err != nil {
		return nil, wrong.Wrap(err)
	}
	owner := s.passkeyOwner(answer.RawID)
	if owner == nil || in.User != "" && owner.Name != in.User {
		return nil, wrong
	}
	_, err = q.party.ValidateDiscoverableLogin(func(_, id []byte) (webauthn.User, error) {
		h := s.webauthnUserOf(owner, q.host)
		if !bytes.Equal(id, h.id) {
			return nil, errors.New("the passkey belongs to another user")
		}
		return h, nil
	}, q.Session, answer)
	if err != nil {
		return nil, wrong.Wrap(err)
	}
	p := cluster.Proof{Passkey: answer.RawID, AskedAt: q.AskedAt}
	return s.startSession(ctx, owner.Name, in.Name, func(by command.By, t cluster.Token) command.Command {
		return command.LogIn{By: by, Token: t, Proof: p}
	})
}

// passkeyOwner returns the user who owns a passkey, or nil.
func (s *userService) passkeyOwner(id []byte) *cluster.User {
	for u := range s.Store.State().Users() {
		if u.Passkey(id) >= 0 {
			return u
		}
	}
	return nil
}

func (s *userService) StartPasskey(ctx context.Context, in api.PasskeyOrigin) (*api.PasskeyQuestion, error) {
	u, err := s.caller(ctx, "the passkey was not created")
	if err != nil {
		return nil, err
	}
	party, host, err := relyingParty(in.Origin)
	if err != nil {
		return nil, err
	}
	h := s.webauthnUserOf(u, host)
	existing := webauthn.Credentials(h.WebAuthnCredentials()).CredentialDescriptors()
	options, session, err := party.BeginRegistration(h, webauthn.WithExclusions(existing))
	if err != nil {
		return nil, err
	}
	return s.issueChallenge(ticketPasskey, in.Origin, options.Response, session)
}

// AddPasskey requires the user's password, because a passkey outlives the session that adds it.
func (s *userService) AddPasskey(ctx context.Context, in api.AddPasskey) error {
	u, err := s.caller(ctx, "the passkey was not added")
	if err != nil {
		return err
	}
	actor := rest.ActorFrom(ctx)
	if providerOnly(u, actor) {
		return cluster.Errorf(cluster.KindForbidden, "provider", "the passkey was not added").
			Because("you sign in through the identity provider").
			WithFix("to use a passkey as well, ask an owner for an invitation", "paas users invite %s", u.Name)
	}
	if u.Password != "" && !actor.Invited {
		if err := s.checkPassword(ctx, u, in.Password, "the passkey was not added"); err != nil {
			return err
		}
	}
	q, err := s.redeemChallenge(ticketPasskey, in.PasskeyResponse)
	if err != nil {
		return asConflict(err)
	}
	refused := cluster.Invalid("passkey", "the passkey was not added").
		Because("the browser's response does not match the challenge").WithHint("try again")
	answer, err := fido.ParseCredentialCreationResponseBytes([]byte(in.Credential.Reveal()), fido.WithResponsePolicy(responsePolicy))
	if err != nil {
		return refused.Wrap(err)
	}
	made, err := q.party.CreateCredential(s.webauthnUserOf(u, q.host), q.Session, answer)
	if err != nil {
		return refused.Wrap(err)
	}
	_, err = s.Store.Propose(ctx, command.AddPasskey{By: s.By(ctx), Name: u.Name,
		Passkey: cluster.Passkey{ID: made.ID, Name: in.Name, Host: q.host, PublicKey: made.PublicKey,
			Synced: made.Flags.BackupEligible}})
	return err
}

// passkeyText encodes a passkey's ID for URLs and lists.
func passkeyText(id []byte) string { return base64.RawURLEncoding.EncodeToString(id) }

func (s *userService) RemovePasskey(ctx context.Context, id string) error {
	u, err := s.caller(ctx, "the passkey was not removed")
	if err != nil {
		return err
	}
	raw, err := base64.RawURLEncoding.DecodeString(id)
	if err != nil {
		return cluster.Invalid("passkey", "the passkey was not removed").Because("the passkey ID is not valid")
	}
	_, err = s.Store.Propose(ctx, command.RemovePasskey{By: s.By(ctx), Name: u.Name, ID: raw})
	return err
}
