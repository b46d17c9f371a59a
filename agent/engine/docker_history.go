package engine

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/docker/docker/api/types/events"
)

// ErrNoHistory means that the engine does not remember the events around the exit of a container.
var ErrNoHistory = errors.New("the exit is not in Docker's history of events")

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
			switch {
			case !errors.Is(err, io.EOF):
				return false, d.engineError(err)
			case !exited:
				return false, ErrNoHistory
			}
			return true, nil
		}
	}
}
