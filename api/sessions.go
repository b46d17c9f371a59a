package api

import (
	"context"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// SessionService manages the caller's own token and password.
type SessionService interface {
	// CreateSession logs a user in with a password, or requests the second factor. Every wrong input returns
	// KindUnauthenticated with rest.CodeWrongPassword, and takes the same time.
	CreateSession(ctx context.Context, in CreateSession) (*NewSession, error)
	// Login exchanges a one-time token, sent as the request's bearer, for a lasting
	// one of the same scope.
	Login(ctx context.Context, in Login) (*NewToken, error)
	// CreateLoginLink returns a single-use URL that opens the dashboard with the caller's rights.
	CreateLoginLink(ctx context.Context) (*LoginLink, error)
	// Whoami returns the caller.
	Whoami(ctx context.Context) (*rest.Actor, error)
	// Logout revokes the caller's token.
	Logout(ctx context.Context) error
	// ChangePassword sets the caller's password and ends their other browser sessions. It returns KindForbidden with
	// rest.CodeWrongPassword if Old is wrong.
	ChangePassword(ctx context.Context, in ChangePassword) error
}

// CreateSession is a login with a password.
type CreateSession struct {
	User     cluster.UserName `json:"user"`
	Password cluster.Redacted `json:"password"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

// NewSession holds either the token of a completed login or a challenge for the second factor.
type NewSession struct {
	// NewToken is nil while a second factor is missing.
	*NewToken
	SecondFactor *SecondFactor `json:"second_factor,omitempty"`
}

// SecondFactor means that the password was correct and the login must be completed with FinishSession.
type SecondFactor struct {
	// Ticket proves the password for a few minutes.
	Ticket    cluster.Redacted `json:"ticket"`
	User      cluster.UserName `json:"user"`
	ExpiresAt time.Time        `json:"expires_at"`
}

// ChangePassword holds a user's old and new password.
type ChangePassword struct {
	// Old is ignored if the user has no password yet or used an invitation.
	Old cluster.Redacted `json:"old,omitempty"`
	New cluster.Redacted `json:"new"`
}

// Login names the lasting token.
type Login struct {
	Name string `json:"name"`
	// Session requests a token for a browser, which lasts 30 days instead of 366.
	Session bool `json:"session,omitempty"`
}

// LoginLink opens the dashboard in a browser, logged in. It works once.
type LoginLink struct {
	URL string `json:"url"`
	// Command logs in the CLI instead, on any machine. Using it invalidates URL.
	Command   string    `json:"command,omitempty"`
	ExpiresAt time.Time `json:"expires_at"`
}

// Local reports whether only a browser on the server's own host can open the link.
func (l LoginLink) Local() bool {
	u, err := url.Parse(l.URL)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && ip.IsLoopback()
}

// emptyInput is a body without fields: one that has some is refused.
type emptyInput struct{ Body struct{} }

var (
	loginRoute = rest.Declare[withBody[Login], *NewToken]("POST /v1/login", "login",
		"Exchange a one-time token for a long-lived token", rest.Once())
	createLoginLinkRoute = rest.Declare[emptyInput, *LoginLink]("POST /v1/login-links", "create-login-link",
		"Create a single-use dashboard link with the token's permissions", rest.Own(rest.Filtered(cluster.RoleViewer)))
	whoamiRoute = rest.Declare[noInput, *rest.Actor]("GET /v1/whoami", "whoami",
		"Show the identity of the current token", rest.Own(rest.Filtered(cluster.RoleViewer)))
	logoutRoute = rest.Declare[emptyInput, rest.NoContent]("POST /v1/logout", "logout",
		"Revoke the current token", rest.Own(rest.Filtered(cluster.RoleViewer)))
	createSessionRoute = rest.Declare[withBody[CreateSession], *NewSession]("POST /v1/sessions", "create-session",
		"Sign in with a password", rest.Public("the user has no token yet; the body contains the password"))
	changePasswordRoute = rest.Declare[withBody[ChangePassword], rest.NoContent]("PUT /v1/password", "change-password",
		"Change the current user's password", rest.Own(rest.Filtered(cluster.RoleViewer)))
)

func addSessionRoutes(t *rest.Table, s SessionService) {
	rest.Handle(t, loginRoute, s.Login)
	rest.Handle(t, createLoginLinkRoute, s.CreateLoginLink)
	rest.Handle(t, whoamiRoute, s.Whoami)
	rest.Perform(t, logoutRoute, s.Logout)
	rest.Handle(t, createSessionRoute, func(ctx context.Context, in *withBody[CreateSession]) (*NewSession, error) {
		in.Body.User = cluster.UserName(strings.ToLower(string(in.Body.User)))
		var made *NewSession
		err := t.Throttle().Guess(ctx, in.Body.User, func() (err error) {
			made, err = s.CreateSession(ctx, in.Body)
			return err
		})
		return made, err
	})
	rest.Perform(t, changePasswordRoute, func(ctx context.Context, in *withBody[ChangePassword]) error {
		return t.Throttle().Guess(ctx, rest.ActorFrom(ctx).User, func() error { return s.ChangePassword(ctx, in.Body) })
	})
}

func (c *Client) Login(ctx context.Context, in Login) (*NewToken, error) {
	return loginRoute.Call(ctx, c.rest, withBody[Login]{in})
}

func (c *Client) CreateSession(ctx context.Context, in CreateSession) (*NewSession, error) {
	return createSessionRoute.Call(ctx, c.rest, withBody[CreateSession]{in})
}

func (c *Client) ChangePassword(ctx context.Context, in ChangePassword) error {
	return changePasswordRoute.Send(ctx, c.rest, withBody[ChangePassword]{in})
}

func (c *Client) CreateLoginLink(ctx context.Context) (*LoginLink, error) {
	return createLoginLinkRoute.Call(ctx, c.rest, emptyInput{})
}

func (c *Client) Whoami(ctx context.Context) (*rest.Actor, error) {
	return whoamiRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) Logout(ctx context.Context) error {
	return logoutRoute.Send(ctx, c.rest, emptyInput{})
}

// DeviceService logs the CLI in through a browser that is signed in. The CLI prints a URL with a code, and the user
// opens it and approves.
type DeviceService interface {
	// StartDevice begins a login.
	StartDevice(ctx context.Context, in StartDevice) (*StartedDevice, error)
	// Device returns the pending login with this code. It returns KindNotFound if the code is unknown, used or expired.
	Device(ctx context.Context, code string) (*Device, error)
	// AllowDevice approves the login, so that the CLI acts as the caller.
	AllowDevice(ctx context.Context, code string) error
	// DeviceToken returns the one-time token of an approved login, once. Before the approval it returns KindConflict
	// with CodeNotAllowedYet.
	DeviceToken(ctx context.Context, in DeviceSecret) (*DeviceToken, error)
}

// CodeNotAllowedYet is the error code for a login that awaits approval.
const CodeNotAllowedYet = "not_allowed_yet"

// StartDevice names the client for the approval page.
type StartDevice struct {
	Name string `json:"name"`
}

// StartedDevice is a login that awaits approval.
type StartedDevice struct {
	// Secret stays with the CLI. Code is shown to the user.
	Secret    cluster.Redacted `json:"secret"`
	Code      string           `json:"code"`
	URL       string           `json:"url"`
	ExpiresAt time.Time        `json:"expires_at"`
}

// Device describes a CLI that requests a login.
type Device struct {
	Name string `json:"name"`
	// Source is the client's address.
	Source  string    `json:"source"`
	StartAt time.Time `json:"started_at"`
}

// DeviceSecret identifies a pending login. Only the CLI that started it has the secret.
type DeviceSecret struct {
	Secret cluster.Redacted `json:"secret"`
}

// DeviceToken is to be exchanged for a lasting token.
type DeviceToken struct {
	Token cluster.Redacted `json:"token"`
}

type deviceInput struct {
	Code string `path:"code" maxLength:"20" doc:"The code shown by the CLI"`
}

type allowDeviceInput struct {
	Code string `path:"code" maxLength:"20" doc:"The code shown by the CLI"`
	Body struct{}
}

var (
	startDeviceRoute = rest.Declare[withBody[StartDevice], *StartedDevice]("POST /v1/devices", "start-device",
		"Start a CLI login to be approved in a browser", rest.Public("the CLI has no token yet"))
	getDeviceTokenRoute = rest.Declare[withBody[DeviceSecret], *DeviceToken]("POST /v1/device-token",
		"get-device-token", "Get the one-time token of an approved CLI login", rest.Public("the CLI has no token yet"))
	showDeviceRoute = rest.Declare[deviceInput, *Device]("GET /v1/devices/{code}", "show-device",
		"Show a pending CLI login", rest.Own(rest.Filtered(cluster.RoleViewer)))
	allowDeviceRoute = rest.Declare[allowDeviceInput, rest.NoContent]("POST /v1/devices/{code}", "allow-device",
		"Approve a CLI login as the current user", rest.Own(rest.Filtered(cluster.RoleViewer)))
)

func addDeviceRoutes(t *rest.Table, s DeviceService) {
	rest.Handle(t, startDeviceRoute, s.StartDevice)
	rest.Handle(t, getDeviceTokenRoute, s.DeviceToken)
	rest.Handle(t, showDeviceRoute, s.Device)
	rest.Perform(t, allowDeviceRoute, s.AllowDevice)
}

func (c *Client) StartDevice(ctx context.Context, in StartDevice) (*StartedDevice, error) {
	return startDeviceRoute.Call(ctx, c.rest, withBody[StartDevice]{in})
}

func (c *Client) Device(ctx context.Context, code string) (*Device, error) {
	return showDeviceRoute.Call(ctx, c.rest, deviceInput{code})
}

func (c *Client) AllowDevice(ctx context.Context, code string) error {
	return allowDeviceRoute.Send(ctx, c.rest, allowDeviceInput{Code: code})
}

func (c *Client) DeviceToken(ctx context.Context, in DeviceSecret) (*DeviceToken, error) {
	return getDeviceTokenRoute.Call(ctx, c.rest, withBody[DeviceSecret]{in})
}
