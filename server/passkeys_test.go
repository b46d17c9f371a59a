package server

import (
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// test/e2e/factors_test.go tests passkeys with a browser. This test sends responses that no browser would.
func TestInvalidPasskeysAreRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		ctx := t.Context()
		maria := h.invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}); err != nil {
			t.Fatal(err)
		}
		at := api.PasskeyOrigin{Origin: "https://apps.example.com"}
		login, err := h.as("").AskPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		first, err := maria.StartPasskey(ctx, at)
		if err != nil {
			t.Fatal(err)
		}
		use := func(q *api.PasskeyQuestion) error {
			_, err := h.as("").UsePasskey(ctx, api.UsePasskey{PasskeyResponse: api.PasskeyResponse{Ticket: q.Ticket, Credential: "{}"}, Name: "Safari"})
			return err
		}
		wantKind(t, use(login), cluster.KindUnauthenticated, api.CodeWrongPasskey)
		wantKind(t, use(first), cluster.KindUnauthenticated, api.CodeTicket) // the ticket is for another operation
		add := api.AddPasskey{PasskeyResponse: api.PasskeyResponse{Ticket: first.Ticket, Credential: "{}"}, Name: "laptop"}
		wantKind(t, maria.AddPasskey(ctx, add), cluster.KindForbidden, rest.CodeWrongPassword)
		add.Password = goodPassword
		wantKind(t, maria.AddPasskey(ctx, add), cluster.KindInvalid, "passkey")
		add.Ticket = login.Ticket
		wantKind(t, maria.AddPasskey(ctx, add), cluster.KindConflict, api.CodeTicket)
		wantKind(t, maria.RemovePasskey(ctx, "AAAA"), cluster.KindNotFound, "passkey")
		wantKind(t, maria.RemovePasskey(ctx, "?"), cluster.KindInvalid, "passkey")
	})
}
