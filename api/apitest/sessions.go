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

func (f *Fake) FinishSession(ctx context.Context, in api.FinishSession) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "FinishSession", in.User, in.Code.Reveal())
}

func (f *Fake) UsePasskey(ctx context.Context, in api.UsePasskey) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "UsePasskey", in.Ticket.Reveal())
}

func (f *Fake) SignInWays(ctx context.Context) (*api.SignInWays, error) {
	d, err := f.read(ctx, "SignInWays")
	return &api.SignInWays{Provider: d.Provider.Name}, err
}

func (f *Fake) FinishSignIn(ctx context.Context, in api.FinishSignIn) (*api.NewToken, error) {
	return f.token(ctx, cluster.Token{Name: in.Name}, "FinishSignIn", in.State)
}
