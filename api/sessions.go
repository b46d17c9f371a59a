package api

import (
	"context"
	"net/http"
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

type loginInput struct{ Body Login }

// emptyInput is a body without fields: one that has some is refused.
type emptyInput struct{ Body struct{} }

type createSessionInput struct{ Body CreateSession }

type changePasswordInput struct{ Body ChangePassword }

func addSessionRoutes(t *rest.Table, s SessionService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/login", Name: "login",
		Summary: "Exchange a one-time token for a long-lived token", Rule: rest.Once(),
	}, func(ctx context.Context, in *loginInput) (*NewToken, error) { return s.Login(ctx, in.Body) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/login-links", Name: "create-login-link",
		Summary: "Create a single-use dashboard link with the token's permissions",
		Rule:    rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, _ *emptyInput) (*LoginLink, error) {
		return s.CreateLoginLink(ctx)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/whoami", Name: "whoami",
		Summary: "Show the identity of the current token", Rule: rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, _ *noInput) (*rest.Actor, error) { return s.Whoami(ctx) })
	rest.Perform(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/logout", Name: "logout",
		Summary: "Revoke the current token", Rule: rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, _ *emptyInput) error { return s.Logout(ctx) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/sessions", Name: "create-session",
		Summary: "Sign in with a password",
		Rule:    rest.Public("the user has no token yet; the body contains the password"),
	}, func(ctx context.Context, in *createSessionInput) (*NewSession, error) {
		in.Body.User = cluster.UserName(strings.ToLower(string(in.Body.User)))
		var made *NewSession
		err := t.Throttle().Guess(ctx, in.Body.User, func() (err error) {
			made, err = s.CreateSession(ctx, in.Body)
			return err
		})
		return made, err
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/password", Name: "change-password",
		Summary: "Change the current user's password", Rule: rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, in *changePasswordInput) error {
		return t.Throttle().Guess(ctx, rest.ActorFrom(ctx).User, func() error { return s.ChangePassword(ctx, in.Body) })
	})
}

func (c *Client) Login(ctx context.Context, in Login) (*NewToken, error) {
	return rest.Call[*NewToken](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/login", Body: in})
}

func (c *Client) CreateSession(ctx context.Context, in CreateSession) (*NewSession, error) {
	return rest.Call[*NewSession](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/sessions", Body: in})
}

func (c *Client) ChangePassword(ctx context.Context, in ChangePassword) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPut, Path: "/v1/password", Body: in})
}

func (c *Client) CreateLoginLink(ctx context.Context) (*LoginLink, error) {
	return rest.Call[*LoginLink](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/login-links"})
}

func (c *Client) Whoami(ctx context.Context) (*rest.Actor, error) {
	return rest.Call[*rest.Actor](ctx, c.rest, rest.Request{Path: "/v1/whoami"})
}

func (c *Client) Logout(ctx context.Context) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPost, Path: "/v1/logout"})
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

type startDeviceInput struct{ Body StartDevice }

type deviceSecretInput struct{ Body DeviceSecret }

type deviceInput struct {
	Code string `path:"code" maxLength:"20" doc:"The code shown by the CLI"`
}

type allowDeviceInput struct {
	Code string `path:"code" maxLength:"20" doc:"The code shown by the CLI"`
	Body struct{}
}

func addDeviceRoutes(t *rest.Table, s DeviceService) {
	strangers := rest.Public("the CLI has no token yet")
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/devices", Name: "start-device",
		Summary: "Start a CLI login to be approved in a browser", Rule: strangers,
	}, func(ctx context.Context, in *startDeviceInput) (*StartedDevice, error) {
		return s.StartDevice(ctx, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/device-token", Name: "get-device-token",
		Summary: "Get the one-time token of an approved CLI login", Rule: strangers,
	}, func(ctx context.Context, in *deviceSecretInput) (*DeviceToken, error) {
		return s.DeviceToken(ctx, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/devices/{code}", Name: "show-device",
		Summary: "Show a pending CLI login", Rule: rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, in *deviceInput) (*Device, error) {
		return s.Device(ctx, in.Code)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/devices/{code}", Name: "allow-device",
		Summary: "Approve a CLI login as the current user", Rule: rest.Own(rest.Filtered(cluster.RoleViewer)),
	}, func(ctx context.Context, in *allowDeviceInput) error {
		return s.AllowDevice(ctx, in.Code)
	})
}

func (c *Client) StartDevice(ctx context.Context, in StartDevice) (*StartedDevice, error) {
	return rest.Call[*StartedDevice](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/devices", Body: in})
}

func (c *Client) Device(ctx context.Context, code string) (*Device, error) {
	return rest.Call[*Device](ctx, c.rest, rest.Request{Path: escapedPath("/v1/devices", code)})
}

func (c *Client) AllowDevice(ctx context.Context, code string) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPost, Path: escapedPath("/v1/devices", code)})
}

func (c *Client) DeviceToken(ctx context.Context, in DeviceSecret) (*DeviceToken, error) {
	return rest.Call[*DeviceToken](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/device-token", Body: in})
}
