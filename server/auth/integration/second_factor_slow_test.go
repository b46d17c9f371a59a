//go:build slow

package integration

import (
	"encoding/base32"
	"regexp"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/servertest"
)

// authenticator is an authenticator app. It returns each period's TOTP code once.
type authenticator struct {
	key  identity.TOTPKey
	next int64
}

func (a *authenticator) code() cluster.Redacted {
	a.next = max(a.next, time.Now().Unix()/30)
	a.next++
	return cluster.Redacted(a.key.Code(a.next - 1))
}

// enableTOTP enables a second factor for a user.
func enableTOTP(t *testing.T, c *api.Client) (*authenticator, *api.RecoveryCodes) {
	t.Helper()
	started, err := c.StartCodes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	key, err := base32.StdEncoding.DecodeString(started.Key.Reveal())
	if err != nil {
		t.Fatal(err)
	}
	a := &authenticator{key: key}
	codes, err := c.TurnOnCodes(t.Context(), api.TurnOnCodes{Ticket: started.Ticket, Code: a.code()})
	if err != nil || len(codes.Codes) != 10 {
		t.Fatalf("%v %v", codes, err)
	}
	return a, codes
}

func TestLoginWithASecondFactor(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		started, err := maria.StartCodes(ctx)
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.Client.StartCodes(ctx)
		servertest.WantKind(t, err, cluster.KindForbidden, "no_person")
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}); err != nil {
			t.Fatal(err)
		}
		sam := h.Invite(api.CreateUser{Name: "sam", Role: cluster.RoleViewer})
		_, err = sam.TurnOnCodes(ctx, api.TurnOnCodes{Ticket: started.Ticket, Code: "123456"}) // the key is maria's
		servertest.WantKind(t, err, cluster.KindForbidden, rest.CodeWrongCode)
		a, recovery := enableTOTP(t, maria)

		password := func() *api.SecondFactor {
			t.Helper()
			made, err := h.As("").CreateSession(ctx, api.CreateSession{User: "maria", Password: goodPassword, Name: "Safari"})
			if err != nil || made.NewToken != nil || made.SecondFactor == nil {
				t.Fatalf("a right password gives %+v %v", made, err)
			}
			return made.SecondFactor
		}
		finish := func(f *api.SecondFactor, code cluster.Redacted) (*api.NewToken, error) {
			return h.As("").FinishSession(ctx, api.FinishSession{User: f.User, Ticket: f.Ticket, Code: code, Name: "Safari"})
		}
		asked, code := password(), a.code()
		_, err = finish(asked, "no code")
		servertest.WantKind(t, err, cluster.KindUnauthenticated, rest.CodeWrongCode)
		made, err := finish(asked, code)
		if err != nil || made.User != "maria" || !made.Session {
			t.Fatalf("%+v %v", made, err)
		}
		if who, err := h.As(made.Text).Whoami(ctx); err != nil || !who.Personal {
			t.Errorf("%+v %v", who, err)
		}
		_, err = finish(asked, code)
		servertest.WantKind(t, err, cluster.KindConflict, "code_used")
		if _, err = finish(password(), cluster.Redacted(strings.ToUpper(recovery.Codes[3].Reveal()))); err != nil {
			t.Error(err)
		}
		if f, err := maria.Factors(ctx); err != nil || !f.Password || f.CodesSince.IsZero() || f.RecoveryCodes != 9 {
			t.Errorf("%+v %v", f, err)
		}
		_, err = finish(&api.SecondFactor{User: "sam", Ticket: asked.Ticket}, recovery.Codes[4])
		servertest.WantKind(t, err, cluster.KindUnauthenticated, api.CodeTicket)
		_, err = finish(&api.SecondFactor{User: "maria", Ticket: started.Ticket}, recovery.Codes[4]) // the ticket is for another step
		servertest.WantKind(t, err, cluster.KindUnauthenticated, api.CodeTicket)

		next, err := maria.RenewRecoveryCodes(ctx, api.Code{Code: recovery.Codes[4]})
		if err != nil || len(next.Codes) != 10 {
			t.Fatalf("%v %v", next, err)
		}
		servertest.WantKind(t, maria.TurnOffCodes(ctx, api.Code{Code: recovery.Codes[5]}), cluster.KindForbidden, rest.CodeWrongCode)
		old := password()
		if err := maria.ChangePassword(ctx, api.ChangePassword{Old: goodPassword, New: "another good password"}); err != nil {
			t.Fatal(err)
		}
		_, err = finish(old, next.Codes[0])
		servertest.WantKind(t, err, cluster.KindUnauthenticated, api.CodeTicket)
		if err := maria.TurnOffCodes(ctx, api.Code{Code: next.Codes[1]}); err != nil {
			t.Fatal(err)
		}
		made2, err := h.As("").CreateSession(ctx, api.CreateSession{User: "maria", Password: "another good password", Name: "Safari"})
		if err != nil || made2.NewToken == nil {
			t.Errorf("without a second factor: %+v %v", made2, err)
		}
		var trail strings.Builder
		if err := h.Client.Export(ctx, &trail); err != nil {
			t.Fatal(err)
		}
		// The six digits of a code also occur by chance inside times and IDs.
		if regexp.MustCompile(`[^\w.]` + code.Reveal() + `\b`).MatchString(trail.String() + h.Log.String()) {
			t.Errorf("%s is in the state or in the log", code.Reveal())
		}
		for _, secret := range []cluster.Redacted{started.Key, recovery.Codes[0], next.Codes[0]} {
			if strings.Contains(trail.String(), secret.Reveal()) || strings.Contains(h.Log.String(), secret.Reveal()) {
				t.Errorf("%s is in the state or in the log", secret.Reveal())
			}
		}
	})
}

// A user who has lost all credentials gets a new invitation.
func TestOwnersResetLogins(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: goodPassword}); err != nil {
			t.Fatal(err)
		}
		enableTOTP(t, maria)
		_, err := maria.ResetLogin(ctx, "maria")
		servertest.WantKind(t, err, cluster.KindForbidden, "role")
		link, err := h.Client.ResetLogin(ctx, "maria")
		if err != nil {
			t.Fatal(err)
		}
		_, err = maria.Whoami(ctx)
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
		list, err := h.Client.Users(ctx)
		if err != nil || list[0].HasPassword || list[0].SecondFactor || list[0].InvitedUntil.IsZero() {
			t.Errorf("%+v %v", list, err)
		}
		_, once, _ := strings.Cut(link.URL, "token=")
		made, err := h.As(once).Login(ctx, api.Login{Name: "Firefox", Session: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := h.As(made.Text).ChangePassword(ctx, api.ChangePassword{New: "another good password"}); err != nil {
			t.Error(err)
		}
	})
}
