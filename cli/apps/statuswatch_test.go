package apps

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"
)

func TestWatchShowsWhatChanged(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	tick := make(chan time.Time, 10)
	for range 10 {
		tick <- time.Time{}
	}
	away := errors.New("the server is away")
	answers := []string{"web.1 healthy 3s  load  0.1 requests/s", "web.1 healthy 5s  load  0.3 requests/s",
		"web.1 failed 1s", "", "", "web.1 healthy 1m"}
	asked := 0
	var shown []string
	err := watch(ctx, tick, withoutAges, func() (capturedOutput, error) {
		defer func() { asked++ }()
		var s capturedOutput
		if asked == len(answers) {
			cancel()
			return s, ctx.Err()
		}
		if answers[asked] == "" {
			return s, away
		}
		s.out.WriteString(answers[asked])
		return s, nil
	}, func(s *capturedOutput, err error) {
		if err != nil {
			shown = append(shown, err.Error())
			return
		}
		shown = append(shown, s.out.String())
	})
	want := []string{"web.1 healthy 3s  load  0.1 requests/s", "web.1 failed 1s", "the server is away", "web.1 healthy 1m"}
	if !errors.Is(err, context.Canceled) || !slices.Equal(shown, want) {
		t.Errorf("got %q, %v, want %q", shown, err, want)
	}
	if err := watch(t.Context(), nil, withoutAges, func() (capturedOutput, error) { return capturedOutput{}, away }, nil); !errors.Is(err, away) {
		t.Errorf("a first error: %v", err)
	}
}
