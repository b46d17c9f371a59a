package integration

import (
	"errors"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestACommandLineLogsInWithABrowser(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		stranger := h.Client.As("", "", nil)
		started, err := stranger.StartDevice(t.Context(), api.StartDevice{Name: "maria on laptop"})
		if err != nil {
			t.Fatal(err)
		}
		secret := api.DeviceSecret{Secret: started.Secret}
		var e *cluster.Error
		if _, err := stranger.DeviceToken(t.Context(), secret); !errors.As(err, &e) || e.Code != api.CodeNotAllowedYet {
			t.Fatalf("before anybody agreed: %v", err)
		}
		if x, err := h.Client.Device(t.Context(), started.Code); err != nil || x.Name != "maria on laptop" || x.Source == "" {
			t.Fatalf("the browser sees %+v, %v", x, err)
		}
		if err := stranger.AllowDevice(t.Context(), started.Code); cluster.KindOf(err) != cluster.KindUnauthenticated {
			t.Fatalf("a stranger agreed: %v", err)
		}
		if err := h.Client.AllowDevice(t.Context(), started.Code); err != nil {
			t.Fatal(err)
		}
		if err := h.Client.AllowDevice(t.Context(), started.Code); cluster.KindOf(err) != cluster.KindNotFound {
			t.Errorf("a code was good twice: %v", err)
		}
		got, err := stranger.DeviceToken(t.Context(), secret)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := stranger.DeviceToken(t.Context(), secret); cluster.KindOf(err) != cluster.KindNotFound {
			t.Errorf("the token was given twice: %v", err)
		}
		made, err := stranger.As(got.Token, "", nil).Login(t.Context(), api.Login{Name: "maria on laptop"})
		if err != nil {
			t.Fatal(err)
		}
		if who, err := stranger.As(cluster.Redacted(made.Text), "", nil).Whoami(t.Context()); err != nil ||
			who.Scope != cluster.ScopeAdmin {
			t.Errorf("logged in as %+v, %v", who, err)
		}
	})
}
