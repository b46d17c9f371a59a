package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// PasskeyService manages WebAuthn passkeys. Any server can verify the browser's response to a challenge.
type PasskeyService interface {
	// AskPasskey creates a challenge for any passkey of any user. It returns KindInvalid for an origin at which
	// browsers offer no passkeys: an IP address, or plain HTTP.
	AskPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error)
	// UsePasskey logs in the owner of the passkey. It returns KindUnauthenticated with CodeWrongPasskey if the passkey
	// is unknown or wrong.
	UsePasskey(ctx context.Context, in UsePasskey) (*NewToken, error)
	// StartPasskey creates a challenge for registering a passkey of the caller.
	StartPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error)
	// AddPasskey stores the new passkey. It returns KindForbidden with rest.CodeWrongPassword if the password is wrong.
	AddPasskey(ctx context.Context, in AddPasskey) error
	// RemovePasskey deletes one of the caller's passkeys.
	RemovePasskey(ctx context.Context, id string) error
}

// CodeWrongPasskey is the error code for an unknown or invalid passkey.
const CodeWrongPasskey = "wrong_passkey"

// PasskeyOrigin names the dashboard's address in the browser: "https://apps.example.com".
type PasskeyOrigin struct {
	Origin string `json:"origin"`
}

// PasskeyQuestion is a WebAuthn challenge for the browser.
type PasskeyQuestion struct {
	// Options are JSON, as parseCreationOptionsFromJSON and parseRequestOptionsFromJSON of
	// WebAuthn take it.
	Options string `json:"options"`
	// Ticket is sent back with the response.
	Ticket cluster.Redacted `json:"ticket"`
}

// PasskeyResponse is a browser's response to a PasskeyQuestion.
type PasskeyResponse struct {
	Ticket cluster.Redacted `json:"ticket"`
	// Credential is the JSON of WebAuthn's PublicKeyCredential.
	Credential cluster.Redacted `json:"answer"`
}

// UsePasskey is a login with a passkey.
type UsePasskey struct {
	PasskeyResponse
	// User restricts the login to this user's passkeys; "" accepts any user.
	User cluster.UserName `json:"user,omitempty"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

// AddPasskey is a new passkey.
type AddPasskey struct {
	PasskeyResponse
	// Name labels the passkey in lists, such as the device's name.
	Name string `json:"name"`
	// Password is the caller's password. It is ignored if the caller has none yet or used an invitation.
	Password cluster.Redacted `json:"password,omitempty"`
}

// PasskeyInfo describes a registered passkey.
type PasskeyInfo struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Host      string    `json:"host"`
	CreatedAt time.Time `json:"created_at"`
	// UsedAt is the last login with it; zero if there was none.
	UsedAt time.Time `json:"used_at,omitzero"`
}

type passkeyInput struct {
	ID string `path:"id" maxLength:"1400" doc:"The passkey's ID"`
}

var (
	askPasskeyRoute = rest.Declare[withBody[PasskeyOrigin], *PasskeyQuestion]("POST /v1/passkey-questions",
		"ask-passkey", "Start a passkey sign-in",
		rest.Public("the user has no token yet and authenticates with a passkey"))
	usePasskeyRoute = rest.Declare[withBody[UsePasskey], *NewToken]("POST /v1/sessions/passkey", "use-passkey",
		"Sign in with a passkey", rest.Public("the user has no token yet and authenticates with a passkey"))
	startPasskeyRoute = rest.Declare[withBody[PasskeyOrigin], *PasskeyQuestion]("POST /v1/factors/passkeys/start",
		"start-passkey", "Start registering a passkey for the current user",
		rest.Own(rest.Filtered(cluster.RoleViewer)))
	addPasskeyRoute = rest.Declare[withBody[AddPasskey], rest.NoContent]("POST /v1/factors/passkeys", "add-passkey",
		"Register a passkey for the current user", rest.Own(rest.Filtered(cluster.RoleViewer)))
	removePasskeyRoute = rest.Declare[passkeyInput, rest.NoContent]("DELETE /v1/factors/passkeys/{id}",
		"remove-passkey", "Remove a passkey of the current user", rest.Own(rest.Filtered(cluster.RoleViewer)))
)

func addPasskeyRoutes(t *rest.Table, s PasskeyService) {
	rest.Handle(t, askPasskeyRoute, s.AskPasskey)
	rest.Handle(t, usePasskeyRoute, func(ctx context.Context, in *withBody[UsePasskey]) (*NewToken, error) {
		made, err := s.UsePasskey(ctx, in.Body)
		return made, t.Throttle().Guessed(ctx, err)
	})
	rest.Handle(t, startPasskeyRoute, s.StartPasskey)
	rest.Perform(t, addPasskeyRoute, func(ctx context.Context, in *withBody[AddPasskey]) error {
		return t.Throttle().Guess(ctx, rest.ActorFrom(ctx).User, func() error { return s.AddPasskey(ctx, in.Body) })
	})
	rest.Perform(t, removePasskeyRoute, s.RemovePasskey)
}

func (c *Client) AskPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return askPasskeyRoute.Call(ctx, c.rest, withBody[PasskeyOrigin]{in})
}

func (c *Client) UsePasskey(ctx context.Context, in UsePasskey) (*NewToken, error) {
	return usePasskeyRoute.Call(ctx, c.rest, withBody[UsePasskey]{in})
}

func (c *Client) StartPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return startPasskeyRoute.Call(ctx, c.rest, withBody[PasskeyOrigin]{in})
}

func (c *Client) AddPasskey(ctx context.Context, in AddPasskey) error {
	return addPasskeyRoute.Send(ctx, c.rest, withBody[AddPasskey]{in})
}

func (c *Client) RemovePasskey(ctx context.Context, id string) error {
	return removePasskeyRoute.Send(ctx, c.rest, passkeyInput{id})
}
