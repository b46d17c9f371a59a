package integration

import (
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/servertest"
)

// test/e2e/factors_test.go tests passkeys with a browser. This test sends responses that no browser would.
func TestInvalidPasskeysAreRefused(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}); err != nil {
			t.Fatal(err)
		}
		at := api.PasskeyOrigin{Origin: "https://apps.example.com"}
		login, err := h.As("").AskPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		first, err := maria.StartPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		use := func(q *api.PasskeyQuestion) error {
			_, err := h.As("").UsePasskey(ctx, api.UsePasskey{PasskeyResponse: api.PasskeyResponse{Ticket: q.Ticket, Credential: "{}"}, Name: "Safari"})
			return err
		}
		servertest.WantKind(t, use(login), cluster.KindUnauthenticated, api.CodeWrongPasskey)
		servertest.WantKind(t, use(first), cluster.KindUnauthenticated, api.CodeTicket) // the ticket is for another operation
		add := api.AddPasskey{PasskeyResponse: api.PasskeyResponse{Ticket: first.Ticket, Credential: "{}"}, Name: "laptop"}
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindForbidden, rest.CodeWrongPassword)
		add.Password = goodPassword
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindInvalid, "passkey")
		add.Ticket = login.Ticket
		servertest.WantKind(t, maria.AddPasskey(ctx, add), cluster.KindConflict, api.CodeTicket)
		servertest.WantKind(t, maria.RemovePasskey(ctx, "AAAA"), cluster.KindNotFound, "passkey")
		servertest.WantKind(t, maria.RemovePasskey(ctx, "?"), cluster.KindInvalid, "passkey")
	})
}
