package integration

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"
	fido "github.com/go-webauthn/webauthn/protocol"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/servertest"
)

// test/e2e/factors_test.go tests passkeys with a browser. This test sends responses that no browser would.
func TestInvalidPasskeysAreRefused(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}); err != nil {
			t.Fatal(err)
		}
		at := api.PasskeyOrigin{Origin: "https://apps.example.com"}
		login, err := h.As("").AskPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		first, err := maria.StartPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		use := func(q *api.PasskeyQuestion) error {
			_, err := h.As("").UsePasskey(ctx, api.UsePasskey{PasskeyResponse: api.PasskeyResponse{Ticket: q.Ticket, Credential: "{}"}, Name: "Safari"})
			return err
		}
		servertest.WantKind(t, use(login), cluster.KindUnauthenticated, api.CodeWrongPasskey)
		servertest.WantKind(t, use(first), cluster.KindUnauthenticated, api.CodeTicket) // the ticket is for another operation
		add := api.AddPasskey{PasskeyResponse: api.PasskeyResponse{Ticket: first.Ticket, Credential: "{}"}, Name: "laptop"}
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindForbidden, rest.CodeWrongPassword)
		add.Password = goodPassword
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindInvalid, "passkey")
		add.Ticket = login.Ticket
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindConflict, api.CodeTicket)
		servertest.WantKind(t, maria.RemovePasskey(ctx, "AAAA"), cluster.KindNotFound, "passkey")
		servertest.WantKind(t, maria.RemovePasskey(ctx, "?"), cluster.KindInvalid, "passkey")
	})
}

// unsortedAuthenticator is a passkey whose CBOR maps are not in canonical order, like those of some real authenticators.
type unsortedAuthenticator struct {
	t    *testing.T
	key  ed25519.PrivateKey
	user fido.URLEncodedBase64
}

const passkeyHost, passkeyID = "apps.example.com", "0123456789abcdef"

// cborMap encodes keys and values in the order of the arguments.
func (a *unsortedAuthenticator) cborMap(pairs ...any) []byte {
	out := []byte{0xa0 | byte(len(pairs)/2)}
	for _, v := range pairs {
		item, err := cbor.Marshal(v)
		if err != nil {
			a.t.Fatal(err)
		}
		out = append(out, item...)
	}
	return out
}

func (a *unsortedAuthenticator) json(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		a.t.Fatal(err)
	}
	return text
}

// respond registers the passkey or signs in with it, depending on the ceremony.
func (a *unsortedAuthenticator) respond(ceremony fido.CeremonyType, q *api.PasskeyQuestion) api.PasskeyResponse {
	var options struct {
		Challenge string
		User      struct{ ID fido.URLEncodedBase64 }
	}
	if err := json.Unmarshal([]byte(q.Options), &options); err != nil {
		a.t.Fatal(err)
	}
	client := a.json(map[string]any{"type": ceremony, "challenge": options.Challenge, "origin": "https://" + passkeyHost})
	response := map[string]fido.URLEncodedBase64{"clientDataJSON": client}
	party, digest := sha256.Sum256([]byte(passkeyHost)), sha256.Sum256(client)
	data := func(flags fido.AuthenticatorFlags) []byte { // the signature counter is 0
		return append(party[:], byte(flags|fido.FlagUserPresent|fido.FlagUserVerified), 0, 0, 0, 0)
	}
	if ceremony == fido.CreateCeremony {
		a.user = options.User.ID
		// In COSE, these are the public key, the curve Ed25519, the algorithm EdDSA and the key type OKP.
		public := a.cborMap(-2, a.key.Public(), -1, 6, 3, -8, 1, 1)
		aaguid, length := make([]byte, 16), []byte{0, byte(len(passkeyID))}
		attested := slices.Concat(data(fido.FlagAttestedCredentialData), aaguid, length, []byte(passkeyID), public)
		response["attestationObject"] = a.cborMap("authData", attested, "attStmt", struct{}{}, "fmt", "none")
	} else {
		response["authenticatorData"], response["userHandle"] = data(0), a.user
		response["signature"] = ed25519.Sign(a.key, slices.Concat(data(0), digest[:]))
	}
	id := fido.URLEncodedBase64(passkeyID)
	credential := a.json(map[string]any{"id": id, "rawId": id, "type": "public-key", "response": response})
	return api.PasskeyResponse{Ticket: q.Ticket, Credential: cluster.Redacted(credential)}
}

func TestAnAuthenticatorNeedNotSortItsKeys(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		h.Must(maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}))
		device := &unsortedAuthenticator{t: t, key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
		at := api.PasskeyOrigin{Origin: "https://" + passkeyHost}
		q, err := maria.StartPasskey(ctx, at)
		h.Must(err)
		h.Must(maria.AddPasskey(ctx, api.AddPasskey{PasskeyResponse: device.respond(fido.CreateCeremony, q), Name: "laptop", Password: goodPassword}))
		q, err = h.As("").AskPasskey(ctx, at)
		h.Must(err)
		_, err = h.As("").UsePasskey(ctx, api.UsePasskey{PasskeyResponse: device.respond(fido.AssertCeremony, q), Name: "Safari"})
		h.Must(err)
	})
}
