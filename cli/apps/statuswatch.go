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
)

// watchEvery is the time between two looks at the status.
const watchEvery = 2 * time.Second

// statusOrWatch shows the status once, or with --watch until Ctrl-C: on a terminal always the
// newest, elsewhere each that differs from the one before by more than ages.
func statusOrWatch(ctx context.Context, in *command.Invocation) error {
	if !in.Bool("watch") {
		return showStatus(ctx, in)
	}
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	shown, compared := in.Out, withoutAges
	if shown.OutTTY && !shown.JSON {
		compared = func(text string) string { return text }
	}
	err := watch(ctx, tick.C, compared, func() (glimpse, error) {
		var s glimpse
		o := *shown
		o.Out, o.Err = &s.out, &s.err
		in.Out = &o
		defer func() { in.Out = shown }()
		err := showStatus(ctx, in)
		return s, err
	}, func(s *glimpse, err error) { drawStatus(shown, s, err) })
	if ctx.Err() != nil {
		return display.ExitStatus(display.ExitInterrupted)
	}
	return err
}

// glimpse holds the output of a command at one time.
type glimpse struct{ out, err bytes.Buffer }

// watch shows what look finds: now, and at every tick if it has changed, as far as compared
// leaves the text. It ends with ctx, or with an error of the first look; later ones are shown,
// because a server may be away for a moment.
func watch(ctx context.Context, tick <-chan time.Time, compared func(string) string, look func() (glimpse, error), show func(*glimpse, error)) error {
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
		select {
		case <-tick:
		case <-ctx.Done():
			return nil
		}
	}
}

func withoutAges(text string) string { return ageRE().ReplaceAllString(text, "…") }

// ageRE finds ages, the load and the index, which change although nothing happened.
var ageRE = cluster.Pattern(`  load  .*|\b[0-9]+(?:s|m|h|d)\b|index [0-9]+|"index": [0-9]+`)

// drawStatus shows a glimpse: instead of the last one on a terminal, else below it.
func drawStatus(o *display.Output, s *glimpse, err error) {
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
