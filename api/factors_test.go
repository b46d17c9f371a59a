package api

import (
	"errors"
	"testing"
	"testing/synctest"

	"paas/cluster"
)

func TestClientReachesTheSecondFactor(t *testing.T) {
	s := newServer(t)
	c, ctx := s.client(t, "admin"), t.Context()
	second := func(_ any, err error) error { return err }
	for want, call := range map[string]func() error{
		"Factors":                   func() error { return second(c.Factors(ctx)) },
		"StartCodes":                func() error { return second(c.StartCodes(ctx)) },
		"TurnOnCodes t":             func() error { return second(c.TurnOnCodes(ctx, TurnOnCodes{Ticket: "t", Code: "123456"})) },
		"RenewRecoveryCodes 123456": func() error { return second(c.RenewRecoveryCodes(ctx, Code{"123456"})) },
		"TurnOffCodes 123456":       func() error { return c.TurnOffCodes(ctx, Code{"123456"}) },
		"AskPasskey https://a":      func() error { return second(s.client(t, "").AskPasskey(ctx, PasskeyOrigin{"https://a"})) },
		"UsePasskey t": func() error {
			return second(s.client(t, "").UsePasskey(ctx, UsePasskey{PasskeyAnswer: PasskeyAnswer{Ticket: "t"}}))
		},
		"StartPasskey https://a": func() error { return second(c.StartPasskey(ctx, PasskeyOrigin{"https://a"})) },
		"AddPasskey laptop {}": func() error {
			return c.AddPasskey(ctx, AddPasskey{Name: "laptop", PasskeyAnswer: PasskeyAnswer{Answer: "{}"}})
		},
		"RemovePasskey a-_b": func() error { return c.RemovePasskey(ctx, "a-_b") },
		"FinishSession maria": func() error {
			return second(s.client(t, "").FinishSession(ctx, FinishSession{User: "maria", Code: "123456"}))
		},
	} {
		if err := call(); err != nil || s.fake.lastCall() != want {
			t.Errorf("got %q, %v, want %q", s.fake.lastCall(), err, want)
		}
	}
}

// Codes are short, so a user gets three attempts in a row from all sources together.
func TestCodesAreHardToGuess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		th, tries := newThrottle(), 0
		for i := range 20 {
			ctx := withAddress(t.Context(), "192.0.2."+string(rune('0'+i%10))+":1")
			_, err := guessCode(ctx, th, "maria", func() (int, error) {
				return 0, cluster.Errorf(cluster.KindUnauthenticated, CodeWrongCode, "wrong")
			})
			var e *cluster.Error
			if errors.As(err, &e) && e.Code == CodeWrongCode {
				tries++
			}
		}
		if tries != 3 {
			t.Errorf("%d codes were tried, want 3", tries)
		}
		if n, err := guessCode(t.Context(), th, "sam", func() (int, error) { return 7, nil }); n != 7 || err != nil {
			t.Errorf("another person's code: %d %v", n, err)
		}
	})
}
