package api

import (
	"context"
	"net/http"
	"time"

	"paas/cluster"
)

// FactorService is for the second factor of people: codes of an app, which are asked for
// beside the password.
type FactorService interface {
	// Factors shows what the caller logs in with.
	Factors(ctx context.Context) (*Factors, error)
	// StartCodes draws a key for an app. Nothing is asked for before TurnOnCodes.
	StartCodes(ctx context.Context) (*StartedCodes, error)
	// TurnOnCodes makes the codes of an app the caller's second factor. KindForbidden and
	// CodeWrongCode if the app shows other ones.
	TurnOnCodes(ctx context.Context, in TurnOnCodes) (*RecoveryCodes, error)
	// RenewRecoveryCodes voids the recovery codes there are.
	RenewRecoveryCodes(ctx context.Context, in Code) (*RecoveryCodes, error)
	// TurnOffCodes ends the second factor.
	TurnOffCodes(ctx context.Context, in Code) error
	// FinishSession logs a person in whose password was right. KindUnauthenticated and
	// CodeWrongCode for a wrong code, and CodeTicket if the password has to be repeated.
	FinishSession(ctx context.Context, in FinishSession) (*NewToken, error)
}

const (
	// CodeWrongCode is the code of errors of a second factor that was not right.
	CodeWrongCode = "wrong_code"
	// CodeTicket is the code of errors of a ticket that is too old.
	CodeTicket = "ticket"
)

// Factors lists all that a person logs in with.
type Factors struct {
	Password bool `json:"password"`
	// ProviderOnly says that the person signs in through the identity provider and has no password.
	// They may choose one, or add a passkey, only after an owner's invitation.
	ProviderOnly bool `json:"provider_only,omitempty"`
	// CodesSince dates the moment at which codes became the second factor; zero if they are not.
	CodesSince time.Time `json:"codes_since,omitzero"`
	// RecoveryCodes counts the unused ones.
	RecoveryCodes int `json:"recovery_codes"`
	// Passkeys are in the order in which they were added.
	Passkeys []PasskeyInfo `json:"passkeys,omitempty"`
}

// StartedCodes is a key that an app is to make codes with.
type StartedCodes struct {
	// Key is for people to type, URL for a picture that apps read.
	Key cluster.Redacted `json:"key"`
	URL cluster.Redacted `json:"url"`
	// Ticket is sent back with the first code.
	Ticket    cluster.Redacted `json:"ticket"`
	ExpiresAt time.Time        `json:"expires_at"`
}

// TurnOnCodes shows that an app has the key.
type TurnOnCodes struct {
	Ticket cluster.Redacted `json:"ticket"`
	Code   cluster.Redacted `json:"code"`
}

// Code is one of the app's, or a recovery code.
type Code struct {
	Code cluster.Redacted `json:"code"`
}

// RecoveryCodes replace the app when it is lost. Each works once, and they are shown once.
type RecoveryCodes struct {
	Codes []cluster.Redacted `json:"codes"`
}

// FinishSession answers a SecondFactor.
type FinishSession struct {
	User   cluster.UserName `json:"user"`
	Ticket cluster.Redacted `json:"ticket"`
	// Code is one of the app's, or a recovery code.
	Code cluster.Redacted `json:"code"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

type turnOnCodesInput struct{ Body TurnOnCodes }

type codeInput struct{ Body Code }

type finishSessionInput struct{ Body FinishSession }

func addFactorRoutes(t *table, s FactorService) {
	self := own(filtered(cluster.RoleViewer))
	handle(t, spec{method: http.MethodGet, path: "/v1/factors", name: "list-factors", summary: "Show what the person who asks logs in with", rule: self},
		func(ctx context.Context, _ *noInput) (*Factors, error) { return s.Factors(ctx) })
	handle(t, spec{method: http.MethodPost, path: "/v1/factors/codes", name: "start-codes", summary: "Draw a key for an app that shows codes", rule: self},
		func(ctx context.Context, _ *emptyInput) (*StartedCodes, error) { return s.StartCodes(ctx) })
	handle(t, spec{method: http.MethodPut, path: "/v1/factors/codes", name: "turn-on-codes", summary: "Ask the person for codes of their app from now on; the recovery codes are shown once", rule: self},
		func(ctx context.Context, in *turnOnCodesInput) (*RecoveryCodes, error) {
			return guessCode(ctx, t.throttle, ActorFrom(ctx).User, func() (*RecoveryCodes, error) { return s.TurnOnCodes(ctx, in.Body) })
		})
	handle(t, spec{method: http.MethodPost, path: "/v1/factors/recovery-codes", name: "renew-recovery-codes", summary: "Replace the person's recovery codes; they are shown once", rule: self},
		func(ctx context.Context, in *codeInput) (*RecoveryCodes, error) {
			return guessCode(ctx, t.throttle, ActorFrom(ctx).User, func() (*RecoveryCodes, error) { return s.RenewRecoveryCodes(ctx, in.Body) })
		})
	perform(t, spec{method: http.MethodPost, path: "/v1/factors/codes/off", name: "turn-off-codes", summary: "Ask the person for no codes any more", rule: self},
		func(ctx context.Context, in *codeInput) error {
			_, err := guessCode(ctx, t.throttle, ActorFrom(ctx).User, func() (struct{}, error) { return struct{}{}, s.TurnOffCodes(ctx, in.Body) })
			return err
		})
	handle(t, spec{method: http.MethodPost, path: "/v1/sessions/second-factor", name: "finish-session", summary: "Log in with a second factor, after the password",
		rule: public("people who log in have no token yet: the ticket in the body proves their password")}, func(ctx context.Context, in *finishSessionInput) (*NewToken, error) {
		return guessCode(ctx, t.throttle, in.Body.User, func() (*NewToken, error) { return s.FinishSession(ctx, in.Body) })
	})
}

// Factors implements FactorService.
func (c *Client) Factors(ctx context.Context) (*Factors, error) {
	return call[*Factors](ctx, c, request{path: "/v1/factors"})
}

// StartCodes implements FactorService.
func (c *Client) StartCodes(ctx context.Context) (*StartedCodes, error) {
	return call[*StartedCodes](ctx, c, request{method: http.MethodPost, path: "/v1/factors/codes"})
}

// TurnOnCodes implements FactorService.
func (c *Client) TurnOnCodes(ctx context.Context, in TurnOnCodes) (*RecoveryCodes, error) {
	return call[*RecoveryCodes](ctx, c, request{method: http.MethodPut, path: "/v1/factors/codes", in: in})
}

// RenewRecoveryCodes implements FactorService.
func (c *Client) RenewRecoveryCodes(ctx context.Context, in Code) (*RecoveryCodes, error) {
	return call[*RecoveryCodes](ctx, c, request{method: http.MethodPost, path: "/v1/factors/recovery-codes", in: in})
}

// TurnOffCodes implements FactorService.
func (c *Client) TurnOffCodes(ctx context.Context, in Code) error {
	return c.send(ctx, request{method: http.MethodPost, path: "/v1/factors/codes/off", in: in})
}

// FinishSession implements FactorService.
func (c *Client) FinishSession(ctx context.Context, in FinishSession) (*NewToken, error) {
	return call[*NewToken](ctx, c, request{method: http.MethodPost, path: "/v1/sessions/second-factor", in: in})
}

// PasskeyService is for keys that a person's devices hold. A browser answers a question with one,
// and whichever server gets the answer can check it.
type PasskeyService interface {
	// AskPasskey asks for any passkey of any person. KindInvalid for an origin at which browsers
	// have none: an IP address, or plain HTTP.
	AskPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error)
	// UsePasskey logs the person in whose passkey answered. KindUnauthenticated and
	// CodeWrongPasskey if it is unknown or wrong.
	UsePasskey(ctx context.Context, in UsePasskey) (*NewToken, error)
	// StartPasskey asks for a new passkey of the caller.
	StartPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error)
	// AddPasskey keeps the new one. KindForbidden and CodeWrongPassword if the password is wrong.
	AddPasskey(ctx context.Context, in AddPasskey) error
	// RemovePasskey forgets one of the caller's.
	RemovePasskey(ctx context.Context, id string) error
}

// CodeWrongPasskey is the code of errors of a passkey that is not the right one.
const CodeWrongPasskey = "wrong_passkey"

// PasskeyOrigin names the dashboard's address in the browser: "https://apps.example.com".
type PasskeyOrigin struct {
	Origin string `json:"origin"`
}

// PasskeyQuestion is for the browser to answer.
type PasskeyQuestion struct {
	// Options are JSON, as parseCreationOptionsFromJSON and parseRequestOptionsFromJSON of
	// WebAuthn take it.
	Options string `json:"options"`
	// Ticket is sent back with the answer.
	Ticket cluster.Redacted `json:"ticket"`
}

// PasskeyAnswer is a browser's answer to a PasskeyQuestion.
type PasskeyAnswer struct {
	Ticket cluster.Redacted `json:"ticket"`
	// Answer is the JSON of WebAuthn's PublicKeyCredential.
	Answer cluster.Redacted `json:"answer"`
}

// UsePasskey logs a person in.
type UsePasskey struct {
	PasskeyAnswer
	// User is the only one whose passkey will do; "" is anybody.
	User cluster.UserName `json:"user,omitempty"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

// AddPasskey is a new passkey.
type AddPasskey struct {
	PasskeyAnswer
	// Name is for lists, such as the device's.
	Name string `json:"name"`
	// Password is the caller's. It is not looked at if there is none yet, or if the caller came
	// with an invitation.
	Password cluster.Redacted `json:"password,omitempty"`
}

// PasskeyInfo is a passkey for lists.
type PasskeyInfo struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Host      string    `json:"host"`
	CreatedAt time.Time `json:"created_at"`
	// UsedAt is the last login with it; zero if there was none.
	UsedAt time.Time `json:"used_at,omitzero"`
}

type passkeyOriginInput struct{ Body PasskeyOrigin }

type usePasskeyInput struct{ Body UsePasskey }

type addPasskeyInput struct{ Body AddPasskey }

type passkeyInput struct {
	ID string `path:"id" maxLength:"1400" doc:"The passkey's ID"`
}

func addPasskeyRoutes(t *table, s PasskeyService) {
	self, strangers := own(filtered(cluster.RoleViewer)), public("people who log in have no token yet: their passkey proves who they are")
	handle(t, spec{method: http.MethodPost, path: "/v1/passkey-questions", name: "ask-passkey", summary: "Ask a browser for a passkey", rule: strangers},
		func(ctx context.Context, in *passkeyOriginInput) (*PasskeyQuestion, error) {
			return s.AskPasskey(ctx, in.Body)
		})
	handle(t, spec{method: http.MethodPost, path: "/v1/sessions/passkey", name: "use-passkey", summary: "Log in with a passkey", rule: strangers},
		func(ctx context.Context, in *usePasskeyInput) (*NewToken, error) {
			made, err := s.UsePasskey(ctx, in.Body)
			return made, t.throttle.guessed(ctx, err)
		})
	handle(t, spec{method: http.MethodPost, path: "/v1/factors/passkeys/start", name: "start-passkey", summary: "Ask a browser for a new passkey of the person", rule: self},
		func(ctx context.Context, in *passkeyOriginInput) (*PasskeyQuestion, error) {
			return s.StartPasskey(ctx, in.Body)
		})
	perform(t, spec{method: http.MethodPost, path: "/v1/factors/passkeys", name: "add-passkey", summary: "Keep a new passkey of the person", rule: self},
		func(ctx context.Context, in *addPasskeyInput) error {
			return t.throttle.guess(ctx, ActorFrom(ctx).User, func() error { return s.AddPasskey(ctx, in.Body) })
		})
	perform(t, spec{method: http.MethodDelete, path: "/v1/factors/passkeys/{id}", name: "remove-passkey", summary: "Forget a passkey of the person", rule: self},
		func(ctx context.Context, in *passkeyInput) error { return s.RemovePasskey(ctx, in.ID) })
}

// AskPasskey implements PasskeyService.
func (c *Client) AskPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return call[*PasskeyQuestion](ctx, c, request{method: http.MethodPost, path: "/v1/passkey-questions", in: in})
}

// UsePasskey implements PasskeyService.
func (c *Client) UsePasskey(ctx context.Context, in UsePasskey) (*NewToken, error) {
	return call[*NewToken](ctx, c, request{method: http.MethodPost, path: "/v1/sessions/passkey", in: in})
}

// StartPasskey implements PasskeyService.
func (c *Client) StartPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return call[*PasskeyQuestion](ctx, c, request{method: http.MethodPost, path: "/v1/factors/passkeys/start", in: in})
}

// AddPasskey implements PasskeyService.
func (c *Client) AddPasskey(ctx context.Context, in AddPasskey) error {
	return c.send(ctx, request{method: http.MethodPost, path: "/v1/factors/passkeys", in: in})
}

// RemovePasskey implements PasskeyService.
func (c *Client) RemovePasskey(ctx context.Context, id string) error {
	return c.send(ctx, request{method: http.MethodDelete, path: escapedPath("/v1/factors/passkeys", id)})
}
