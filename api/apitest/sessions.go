package apitest

import (
	"context"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// CreateSession accepts any password.
func (f *Fake) CreateSession(ctx context.Context, in api.CreateSession) (*api.NewSession, error) {
	t, err := f.token(ctx, cluster.Token{Name: in.Name, User: in.User, Session: true}, "CreateSession", in.User)
	if second := f.Snapshot().SecondFactor; second != nil {
		return &api.NewSession{SecondFactor: second}, err
	}
	return &api.NewSession{NewToken: t}, err
}

func (f *Fake) Login(ctx context.Context, in api.Login) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name, Scope: rest.ActorFrom(ctx).Scope}, "Login")
}

func (f *Fake) CreateLoginLink(ctx context.Context) (*api.LoginLink, error) {
	d, err := f.read(ctx, "CreateLoginLink")
	return &d.LoginLink, err
}

func (f *Fake) Whoami(ctx context.Context) (*rest.Actor, error) {
	return new(rest.ActorFrom(ctx)), f.record(ctx, "Whoami")
}

func (f *Fake) Logout(ctx context.Context) error { return f.record(ctx, "Logout") }

func (f *Fake) ChangePassword(ctx context.Context, in api.ChangePassword) error {
	return f.record(ctx, "ChangePassword", in.Old.Reveal())
}

func (f *Fake) StartDevice(ctx context.Context, _ api.StartDevice) (*api.StartedDevice, error) {
	return &api.StartedDevice{}, f.record(ctx, "StartDevice")
}

func (f *Fake) Device(ctx context.Context, code string) (*api.Device, error) {
	return &api.Device{}, f.record(ctx, "Device", code)
}

func (f *Fake) AllowDevice(ctx context.Context, code string) error {
	return f.record(ctx, "AllowDevice", code)
}

func (f *Fake) DeviceToken(ctx context.Context, _ api.DeviceSecret) (*api.DeviceToken, error) {
	return &api.DeviceToken{}, f.record(ctx, "DeviceToken")
}

func (f *Fake) Factors(ctx context.Context) (*api.Factors, error) {
	d, err := f.read(ctx, "Factors")
	if factors, ok := d.Factors[rest.ActorFrom(ctx).User]; ok {
		return &factors, err
	}
	return &api.Factors{Password: true}, err
}

func (f *Fake) StartCodes(ctx context.Context) (*api.StartedCodes, error) {
	d, err := f.read(ctx, "StartCodes")
	return &d.StartedCodes, err
}

func (f *Fake) TurnOnCodes(ctx context.Context, in api.TurnOnCodes) (*api.RecoveryCodes, error) {
	d, err := f.read(ctx, "TurnOnCodes", in.Ticket.Reveal())
	return &d.RecoveryCodes, err
}

func (f *Fake) RenewRecoveryCodes(ctx context.Context, in api.Code) (*api.RecoveryCodes, error) {
	d, err := f.read(ctx, "RenewRecoveryCodes", in.Code.Reveal())
	return &d.RecoveryCodes, err
}

func (f *Fake) TurnOffCodes(ctx context.Context, in api.Code) error {
	return f.record(ctx, "TurnOffCodes", in.Code.Reveal())
}

func (f *Fake) FinishSession(ctx context.Context, in api.FinishSession) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "FinishSession", in.User, in.Code.Reveal())
}

func (f *Fake) AskPasskey(ctx context.Context, in api.PasskeyOrigin) (*api.PasskeyQuestion, error) {
	return &api.PasskeyQuestion{}, f.record(ctx, "AskPasskey", in.Origin)
}

func (f *Fake) UsePasskey(ctx context.Context, in api.UsePasskey) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "UsePasskey", in.Ticket.Reveal())
}

func (f *Fake) StartPasskey(ctx context.Context, in api.PasskeyOrigin) (*api.PasskeyQuestion, error) {
	return &api.PasskeyQuestion{}, f.record(ctx, "StartPasskey", in.Origin)
}

func (f *Fake) AddPasskey(ctx context.Context, in api.AddPasskey) error {
	return f.record(ctx, "AddPasskey", in.Name, in.Credential.Reveal())
}

func (f *Fake) RemovePasskey(ctx context.Context, id string) error {
	return f.record(ctx, "RemovePasskey", id)
}

func (f *Fake) SignInWays(ctx context.Context) (*api.SignInWays, error) {
	d, err := f.read(ctx, "SignInWays")
	return &api.SignInWays{Provider: d.Provider.Name}, err
}

func (f *Fake) BeginSignIn(ctx context.Context, in api.BeginSignIn) (*api.BegunSignIn, error) {
	return &api.BegunSignIn{}, f.record(ctx, "BeginSignIn", in.Redirect)
}

func (f *Fake) FinishSignIn(ctx context.Context, in api.FinishSignIn) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "FinishSignIn", in.State)
}
