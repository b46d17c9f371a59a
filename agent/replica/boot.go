package replica

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"paas/cluster"
	"paas/wait"
)

// What a replica that boots is waited for.

// tellWait sets how long a replica boots before its status says why it is not healthy yet,
// and how often that may change.
const tellWait = 3 * time.Second

// port returns the port that checks and requests go to; 0 if the replica listens on none.
func (r *replica) port() int {
	if r.elsewhere != 0 {
		return r.elsewhere
	}
	return r.assignment().Process.Port
}

// portOf is the port of an address, 0 without one.
func portOf(address string) int {
	_, text, err := net.SplitHostPort(address)
	if err != nil {
		return 0
	}
	port, _ := strconv.Atoi(text) // 0 for what is none
	return port
}

// tellBoot reports why a booting replica is not healthy yet. One that listens on
// another port, which its image exposes, is asked and served there from now on.
func (r *replica) tellBoot(ctx context.Context, last error) {
	reason := last.Error()
	var answer *answerError
	if listening := r.listening(r.pid); !errors.As(last, &answer) && !r.onPort(listening) {
		if port := r.exposed(ctx, listening); port != 0 {
			r.log.Info("replica listens on another port, which its image exposes", "port", port)
			r.elsewhere = port
			wait.Notify(r.poke) // for its address
			return
		}
		reason = cluster.NotListeningYet(r.port(), listening)
	}
	if reason != r.obs.Reason {
		r.obs.Reason = reason
		r.publish(nil)
	}
}

// onPort reports whether the replica's own port is among those it listens on.
func (r *replica) onPort(listening []string) bool {
	return slices.Contains(listening, strconv.Itoa(r.port()))
}

// exposed is the only port that the replica listens on and its image exposes, if it
// does not listen on its own at all; else 0.
func (r *replica) exposed(ctx context.Context, listening []string) int {
	if len(listening) == 0 || r.onPort(listening) {
		return 0
	}
	image, err := r.runtime.Images.Config(ctx, r.spec().Image)
	if err != nil {
		return 0 // the next look asks again
	}
	found := 0
	for _, port := range image.Ports {
		switch {
		case !slices.Contains(listening, strconv.Itoa(port)):
		case found != 0:
			return 0
		default:
			found = port
		}
	}
	return found
}
