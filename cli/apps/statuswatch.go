package apps

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"time"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/internal/wait"
)

// watchInterval is the time between two polls of the status.
const watchInterval = 2 * time.Second

// statusOrWatch prints the status once, or with --watch until Ctrl-C. A terminal always shows the newest status; other
// outputs get each status that differs from the previous one in more than ages.
func statusOrWatch(ctx context.Context, in *command.Invocation) error {
	if !in.Bool("watch") {
		return showStatus(ctx, in)
	}
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	shown, compared := in.Out, withoutAges
	if shown.OutTTY && !shown.JSON {
		compared = func(text string) string { return text }
	}
	err := watch(ctx, tick.C, compared, func() (capturedOutput, error) {
		var s capturedOutput
		o := *shown
		o.Out, o.Err = &s.out, &s.err
		in.Out = &o
		defer func() { in.Out = shown }()
		err := showStatus(ctx, in)
		return s, err
	}, func(s *capturedOutput, err error) { drawStatus(shown, s, err) })
	if ctx.Err() != nil {
		return display.ExitStatus(display.ExitInterrupted)
	}
	return err
}

// capturedOutput holds the output of one poll.
type capturedOutput struct{ out, err bytes.Buffer }

// watch calls look now and at every tick, and shows the result if its text, as normalized by compared, has changed. It
// returns when ctx ends or the first look fails. Later errors are only shown, because a server may be briefly
// unavailable.
func watch(ctx context.Context, tick <-chan time.Time, compared func(string) string, look func() (capturedOutput, error),
	show func(*capturedOutput, error)) error {
	last := ""
	for first := true; ; first = false {
		s, err := look()
		if ctx.Err() != nil || err != nil && first {
			return err
		}
		text := s.out.String() + s.err.String()
		if err != nil {
			text = err.Error()
		}
		if now := compared(text); now != last || first {
			show(&s, err)
			last = now
		}
		if !wait.For(ctx, tick) {
			return nil
		}
	}
}

func withoutAges(text string) string { return ageRE().ReplaceAllString(text, "…") }

// ageRE matches ages, the load and the Raft index, which change even in an idle cluster.
var ageRE = cluster.Pattern(`  load  .*|\b[0-9]+(?:s|m|h|d)\b|index [0-9]+|"index": [0-9]+`)

// drawStatus prints s. On a terminal it replaces the previous status.
func drawStatus(o *display.Output, s *capturedOutput, err error) {
	switch {
	case err != nil:
		o.Show(err)
	case o.JSON:
		var line bytes.Buffer
		if json.Compact(&line, s.out.Bytes()) == nil { // it was encoded a moment ago
			o.Printf("%s\n", line.String())
		}
	case o.OutTTY:
		o.Printf("%s%s%s", observe.ClearScreen, s.out.String(), s.err.String())
	default:
		_, _ = io.Copy(o.Out, &s.out) // a closed pipe ends us by signal
		_, _ = io.Copy(o.Err, &s.err)
	}
}
