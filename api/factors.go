package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// FactorService manages two-factor authentication with TOTP codes from an authenticator app.
type FactorService interface {
	// Factors returns the caller's login methods.
	Factors(ctx context.Context) (*Factors, error)
	// StartCodes generates a TOTP key. Codes are not required until TurnOnCodes.
	StartCodes(ctx context.Context) (*StartedCodes, error)
	// TurnOnCodes enables TOTP for the caller. It returns KindForbidden with rest.CodeWrongCode if the code is wrong.
	TurnOnCodes(ctx context.Context, in TurnOnCodes) (*RecoveryCodes, error)
	// RenewRecoveryCodes replaces all recovery codes.
	RenewRecoveryCodes(ctx context.Context, in Code) (*RecoveryCodes, error)
	// TurnOffCodes disables TOTP.
	TurnOffCodes(ctx context.Context, in Code) error
	// FinishSession completes a login whose password was correct. It returns KindUnauthenticated with rest.CodeWrongCode for
	// a wrong code, or with CodeTicket if the password must be entered again.
	FinishSession(ctx context.Context, in FinishSession) (*NewToken, error)
}

// CodeTicket is the error code for an expired ticket.
const CodeTicket = "ticket"

// Factors lists a user's login methods.
type Factors struct {
	Password bool `json:"password"`
	// ProviderOnly is set if the user signs in through the identity provider and has no password. Such a user needs an
	// owner's invitation to set a password or add a passkey.
	ProviderOnly bool `json:"provider_only,omitempty"`
	// CodesSince is the time at which TOTP was enabled; zero if it is off.
	CodesSince time.Time `json:"codes_since,omitzero"`
	// RecoveryCodes is the number of unused recovery codes.
	RecoveryCodes int `json:"recovery_codes"`
	// Passkeys are in the order in which they were added.
	Passkeys []PasskeyInfo `json:"passkeys,omitempty"`
}

// StartedCodes is a new TOTP key.
type StartedCodes struct {
	// Key is the form to type in, and URL the form to show as a QR code.
	Key cluster.Redacted `json:"key"`
	URL cluster.Redacted `json:"url"`
	// Ticket is sent back with the first code.
	Ticket    cluster.Redacted `json:"ticket"`
	ExpiresAt time.Time        `json:"expires_at"`
}

// TurnOnCodes proves that the authenticator app has the key.
type TurnOnCodes struct {
	Ticket cluster.Redacted `json:"ticket"`
	Code   cluster.Redacted `json:"code"`
}

// Code is a TOTP code or a recovery code.
type Code struct {
	Code cluster.Redacted `json:"code"`
}

// RecoveryCodes substitute for a lost authenticator app. Each works once, and they are shown once.
type RecoveryCodes struct {
	Codes []cluster.Redacted `json:"codes"`
}

// FinishSession is the reply to a SecondFactor challenge.
type FinishSession struct {
	User   cluster.UserName `json:"user"`
	Ticket cluster.Redacted `json:"ticket"`
	// Code is a TOTP code or a recovery code.
	Code cluster.Redacted `json:"code"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

var (
	listFactorsRoute = rest.Declare[noInput, *Factors]("GET /v1/factors", "list-factors",
		"Show the current user's sign-in methods", rest.Own(rest.Filtered(cluster.RoleViewer)))
	startCodesRoute = rest.Declare[emptyInput, *StartedCodes]("POST /v1/factors/codes", "start-codes",
		"Generate a secret for an authenticator app", rest.Own(rest.Filtered(cluster.RoleViewer)))
	turnOnCodesRoute = rest.Declare[withBody[TurnOnCodes], *RecoveryCodes]("PUT /v1/factors/codes", "turn-on-codes",
		"Enable two-factor authentication; recovery codes are shown once", rest.Own(rest.Filtered(cluster.RoleViewer)))
	renewRecoveryCodesRoute = rest.Declare[withBody[Code], *RecoveryCodes]("POST /v1/factors/recovery-codes",
		"renew-recovery-codes", "Regenerate recovery codes; they are shown once",
		rest.Own(rest.Filtered(cluster.RoleViewer)))
	turnOffCodesRoute = rest.Declare[withBody[Code], rest.NoContent]("POST /v1/factors/codes/off", "turn-off-codes",
		"Disable two-factor authentication", rest.Own(rest.Filtered(cluster.RoleViewer)))
	finishSessionRoute = rest.Declare[withBody[FinishSession], *NewToken]("POST /v1/sessions/second-factor",
		"finish-session", "Complete a password sign-in with a second factor",
		rest.Public("the user has no token yet; the ticket in the body proves the password was correct"))
)

func addFactorRoutes(t *rest.Table, s FactorService) {
	rest.Handle(t, listFactorsRoute, s.Factors)
	rest.Handle(t, startCodesRoute, s.StartCodes)
	rest.Handle(t, turnOnCodesRoute, func(ctx context.Context, in *withBody[TurnOnCodes]) (*RecoveryCodes, error) {
		return rest.GuessCode(ctx, t.Throttle(), rest.ActorFrom(ctx).User, func() (*RecoveryCodes, error) { return s.TurnOnCodes(ctx, in.Body) })
	})
	rest.Handle(t, renewRecoveryCodesRoute, func(ctx context.Context, in *withBody[Code]) (*RecoveryCodes, error) {
		return rest.GuessCode(ctx, t.Throttle(), rest.ActorFrom(ctx).User, func() (*RecoveryCodes, error) {
			return s.RenewRecoveryCodes(ctx, in.Body)
		})
	})
	rest.Perform(t, turnOffCodesRoute, func(ctx context.Context, in *withBody[Code]) error {
		_, err := rest.GuessCode(ctx, t.Throttle(), rest.ActorFrom(ctx).User,
			func() (struct{}, error) { return struct{}{}, s.TurnOffCodes(ctx, in.Body) })
		return err
	})
	rest.Handle(t, finishSessionRoute, func(ctx context.Context, in *withBody[FinishSession]) (*NewToken, error) {
		return rest.GuessCode(ctx, t.Throttle(), in.Body.User, func() (*NewToken, error) { return s.FinishSession(ctx, in.Body) })
	})
}

func (c *Client) Factors(ctx context.Context) (*Factors, error) {
	return listFactorsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) StartCodes(ctx context.Context) (*StartedCodes, error) {
	return startCodesRoute.Call(ctx, c.rest, emptyInput{})
}

func (c *Client) TurnOnCodes(ctx context.Context, in TurnOnCodes) (*RecoveryCodes, error) {
	return turnOnCodesRoute.Call(ctx, c.rest, withBody[TurnOnCodes]{in})
}

func (c *Client) RenewRecoveryCodes(ctx context.Context, in Code) (*RecoveryCodes, error) {
	return renewRecoveryCodesRoute.Call(ctx, c.rest, withBody[Code]{in})
}

func (c *Client) TurnOffCodes(ctx context.Context, in Code) error {
	return turnOffCodesRoute.Send(ctx, c.rest, withBody[Code]{in})
}

func (c *Client) FinishSession(ctx context.Context, in FinishSession) (*NewToken, error) {
	return finishSessionRoute.Call(ctx, c.rest, withBody[FinishSession]{in})
}
