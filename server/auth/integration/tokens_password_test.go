package integration

import (
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/servertest"
)

func TestOnlyAPasswordLetsATokenOutliveItsSession(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		const password, day = cluster.Redacted("correct horse battery"), 24 * time.Hour
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleOwner})
		create := func(c *api.Client, password cluster.Redacted) (*api.NewToken, error) {
			return c.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeAdmin, TTL: 200 * day, Password: password})
		}
		_, err := create(maria, password)
		servertest.WantKind(t, err, cluster.KindForbidden, "scope") // she has none yet
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: password}); err != nil {
			t.Fatal(err)
		}
		for given, want := range map[cluster.Redacted]time.Duration{"": 30 * day, password: 200 * day} {
			if token, err := create(maria, given); err != nil || time.Until(token.ExpiresAt).Round(day) != want {
				t.Fatalf("got %+v, %v; want %v", token, err, want)
			}
		}
		_, err = create(h.Client, password)
		servertest.WantKind(t, err, cluster.KindForbidden, "scope") // it belongs to no user
		_, err = create(maria, "another password")
		servertest.WantKind(t, err, cluster.KindForbidden, rest.CodeWrongPassword)
		for range 20 {
			_, err = create(maria, "another password")
		}
		servertest.WantKind(t, err, cluster.KindUnavailable, "throttled")
	})
}
