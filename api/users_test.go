package api_test

import (
	"net/http"
	"testing"

	. "paas/api"
	"paas/api/apitest"
	"paas/api/rest"
	"paas/cluster"
)

// Every client method for users reaches the service method of the same name.
func TestClientReachesUserServices(t *testing.T) {
	s := newServer(t)
	c, ctx := s.client(t, "admin"), t.Context()
	second := func(_ any, err error) error { return err }
	operator := cluster.RoleOperator
	for want, call := range map[string]func() error{
		"Users": func() error { return second(c.Users(ctx)) },
		"CreateUser maria viewer; owner in blog": func() error {
			return second(c.CreateUser(ctx,
				CreateUser{Name: "maria", Role: cluster.RoleViewer,
					Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}}))
		},
		"UpdateUser maria+1@example.com": func() error {
			return second(c.UpdateUser(ctx, "maria+1@example.com", UpdateUser{Role: &operator}))
		},
		"RemoveUser maria":             func() error { return c.RemoveUser(ctx, "maria") },
		"InviteUser maria@example.com": func() error { return second(c.InviteUser(ctx, "maria@example.com")) },
		"ResetLogin maria":             func() error { return second(c.ResetLogin(ctx, "maria")) },
		"Access blog":                  func() error { return second(c.Access(ctx, "blog")) },
		"SetAccess blog maria developer": func() error {
			return second(c.SetAccess(ctx, "blog", "maria", SetAccess{Role: cluster.RoleDeveloper}))
		},
		"RemoveAccess blog maria":         func() error { return c.RemoveAccess(ctx, "blog", "maria") },
		"Logout":                          func() error { return c.Logout(ctx) },
		"CreateLoginLink":                 func() error { return second(c.CreateLoginLink(ctx)) },
		"ChangePassword old x":            func() error { return c.ChangePassword(ctx, ChangePassword{Old: "old", New: "x"}) },
		"CreateSession maria@example.com": func() error { return second(s.client(t, "").CreateSession(ctx, login("Maria@Example.com"))) },
	} {
		if err := call(); err != nil || s.fake.LastCall() != want {
			t.Errorf("got %q, %v, want %q", s.fake.LastCall(), err, want)
		}
	}
}

func login(name cluster.UserName) CreateSession {
	return CreateSession{User: name, Password: "correct horse battery", Name: "Firefox"}
}

// A password can be guessed: after some wrong ones from a source even the right one has to
// wait. Right passwords are not counted.
func TestWrongPasswordsAreThrottled(t *testing.T) {
	s := newServer(t)
	c := s.client(t, "")
	for range 3 * rest.ThrottleBurst {
		if _, err := c.CreateSession(t.Context(), login("maria")); err != nil {
			t.Fatalf("the right password: %v", err)
		}
	}
	wrong := login("maria")
	wrong.Password = "wrong horse battery"
	for i := range rest.ThrottleBurst {
		if _, err := c.CreateSession(t.Context(), wrong); cluster.KindOf(err) != cluster.KindUnauthenticated {
			t.Fatalf("guess %d: %v", i, err)
		}
	}
	res, _ := s.ask(t, http.MethodPost, "/v1/sessions", "", rest.JSONType,
		`{"user":"maria","password":"correct horse battery","name":"x"}`)
	if res.StatusCode != http.StatusTooManyRequests || res.Header.Get("Retry-After") == "" {
		t.Errorf("got %d, Retry-After %q, want 429 with one", res.StatusCode, res.Header.Get("Retry-After"))
	}
}

func TestReleasedClientsGetOnlyTheRolesThatTheyKnow(t *testing.T) {
	s := newServer(t)
	rights := cluster.Rights{Role: cluster.RoleVisitor,
		Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleVisitor, "shop": cluster.RoleOwner}}
	s.fake.Data = &apitest.Data{Users: []UserInfo{{User: cluster.User{Name: "vera", Rights: rights}}}}
	for version, want := range map[string]cluster.Role{"fe16b46": cluster.RoleNone, "1f2dbb25-dirty": cluster.RoleNone,
		"v0.1.0-9-g1f2dbb25": cluster.RoleNone, "f9b2008f": cluster.RoleVisitor, "": cluster.RoleVisitor} {
		users, err := s.clientWith(t, ClientConfig{Token: "admin", Version: version}).Users(t.Context())
		if err != nil || users[0].Role != want || users[0].Apps["blog"] != want || users[0].Apps["shop"] != cluster.RoleOwner {
			t.Errorf("%q: got %+v, %v", version, users, err)
		}
	}
	if rights.Apps["blog"] != cluster.RoleVisitor {
		t.Error("the stored user was modified")
	}
}
