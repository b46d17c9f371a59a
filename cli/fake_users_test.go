package cli

import (
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
)

func (f *fake) person(name cluster.UserName) (int, error) {
	i := slices.IndexFunc(f.people, func(u api.UserInfo) bool { return u.Name == name })
	if i < 0 {
		return 0, cluster.NotFound("user", "no user %s", name).WithHint("list them with: paas users")
	}
	return i, nil
}

func (f *fake) Users(context.Context) ([]api.UserInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.people), nil
}

func (f *fake) CreateUser(_ context.Context, in api.CreateUser) (*api.UserInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	u := api.UserInfo{User: cluster.User{Name: in.Name, FullName: in.FullName,
		Rights: cluster.Rights{Role: in.Role, Apps: in.Apps}, CreatedAt: born, CreatedBy: "maria"}}
	f.people = append(f.people, u)
	return &u, nil
}

func (f *fake) UpdateUser(_ context.Context, name cluster.UserName, in api.UpdateUser) (*api.UserInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i, err := f.person(name)
	if err == nil && in.Role != nil {
		f.people[i].Role = *in.Role
	}
	if err != nil {
		return nil, err
	}
	return &f.people[i], nil
}

func (f *fake) RemoveUser(_ context.Context, name cluster.UserName) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	i, err := f.person(name)
	if err == nil {
		f.people = slices.Delete(f.people, i, i+1)
	}
	return err
}

func (f *fake) InviteUser(_ context.Context, name cluster.UserName) (*api.LoginLink, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i, err := f.person(name)
	if err != nil {
		return nil, err
	}
	f.people[i].InvitedUntil = born.Add(7 * 24 * time.Hour)
	return &api.LoginLink{URL: "https://paas.example.com/enter?token=" + onceToken,
		Command: "paas login https://paas.example.com:7443 --ca-fingerprint sha256:ab --token " +
			onceToken, ExpiresAt: f.people[i].InvitedUntil}, nil
}

func (f *fake) Access(_ context.Context, app cluster.AppName) ([]api.Access, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var all []api.Access
	for _, u := range f.people {
		if role := u.In(app); role > cluster.RoleNone {
			all = append(all, api.Access{User: u.Name, Name: string(u.Name), Role: role, Everywhere: role == u.Role})
		}
	}
	return append(all, api.Access{Name: "ci", Role: cluster.RoleDeveloper}), nil
}

func (f *fake) SetAccess(_ context.Context, app cluster.AppName, name cluster.UserName, in api.SetAccess) (*api.Access, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i, err := f.person(name)
	if err != nil {
		return nil, err
	}
	f.people[i].Rights = f.people[i].With(app, in.Role)
	return &api.Access{User: name, Name: string(name), Role: in.Role}, nil
}

func (f *fake) RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error {
	_, err := f.SetAccess(ctx, app, name, api.SetAccess{})
	return err
}

func (f *fake) ResetLogin(ctx context.Context, name cluster.UserName) (*api.LoginLink, error) {
	return f.InviteUser(ctx, name)
}

func (f *fake) CreateSession(_ context.Context, in api.CreateSession) (*api.NewSession, error) {
	return &api.NewSession{NewToken: &api.NewToken{Token: cluster.Token{Name: in.Name, User: in.User, Session: true},
		Text: fakeToken}}, nil
}

func (f *fake) ChangePassword(context.Context, api.ChangePassword) error { return nil }
