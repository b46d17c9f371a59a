package api_test

import (
	"testing"

	. "paas/api"
)

func TestClientReachesTheSecondFactor(t *testing.T) {
	s := newServer(t)
	c, ctx := s.client(t, "admin"), t.Context()
	second := func(_ any, err error) error { return err }
	for want, call := range map[string]func() error{
		"Factors":                   func() error { return second(c.Factors(ctx)) },
		"StartCodes":                func() error { return second(c.StartCodes(ctx)) },
		"TurnOnCodes t":             func() error { return second(c.TurnOnCodes(ctx, TurnOnCodes{Ticket: "t", Code: "123456"})) },
		"RenewRecoveryCodes 123456": func() error { return second(c.RenewRecoveryCodes(ctx, Code{Code: "123456"})) },
		"TurnOffCodes 123456":       func() error { return c.TurnOffCodes(ctx, Code{Code: "123456"}) },
		"AskPasskey https://a":      func() error { return second(s.client(t, "").AskPasskey(ctx, PasskeyOrigin{Origin: "https://a"})) },
		"UsePasskey t": func() error {
			return second(s.client(t, "").UsePasskey(ctx, UsePasskey{PasskeyResponse: PasskeyResponse{Ticket: "t"}}))
		},
		"StartPasskey https://a": func() error { return second(c.StartPasskey(ctx, PasskeyOrigin{Origin: "https://a"})) },
		"AddPasskey {} laptop": func() error {
			return c.AddPasskey(ctx, AddPasskey{Name: "laptop", PasskeyResponse: PasskeyResponse{Credential: "{}"}})
		},
		"RemovePasskey a-_b": func() error { return c.RemovePasskey(ctx, "a-_b") },
		"FinishSession maria 123456": func() error {
			return second(s.client(t, "").FinishSession(ctx, FinishSession{User: "maria", Code: "123456"}))
		},
	} {
		if err := call(); err != nil || s.fake.LastCall() != want {
			t.Errorf("got %q, %v, want %q", s.fake.LastCall(), err, want)
		}
	}
}
