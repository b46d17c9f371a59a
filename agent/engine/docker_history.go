package engine

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/docker/docker/api/types/events"
)

// ExitedByItself reads Docker's last 256 events. It uses no filter, because the oldest one shows how far they reach back.
func (d *Docker) ExitedByItself(ctx context.Context, id string, since time.Time) (bool, error) {
	if err := d.negotiate(ctx); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	messages, errs := d.client().Events(ctx, events.ListOptions{Since: "1", Until: time.Now().UTC().Format(time.RFC3339Nano)})
	var complete, exited bool
	for {
		select {
		case m := <-messages:
			if m.Actor.ID == id && m.Action == events.ActionKill && ends(m.Actor.Attributes["signal"]) {
				return false, nil
			}
			complete = complete || m.TimeNano <= since.UnixNano()
			exited = exited || complete && m.Actor.ID == id && m.Action == events.ActionDie
		case err := <-errs:
			if errors.Is(err, io.EOF) {
				return exited, nil
			}
			return false, d.engineError(err)
		}
	}
}
