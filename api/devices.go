package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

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
