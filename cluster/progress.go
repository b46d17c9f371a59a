package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Waits explains why an app's replicas of release v are not serving yet. It returns one line per reason, prefixed with
// the affected replicas. all lists the app's replicas, and unplaced the replicas that fit on no node. lost
// reports whether a node is down.
func Waits(all []*Allocation, v ReleaseVersion, unplaced []Unplaced, lost func(NodeID) bool) []string {
	var reasons []string
	names := map[string][]string{}
	add := func(instance, reason string) {
		if reason == "" || slices.Contains(names[reason], instance) {
			return
		}
		if names[reason] == nil {
			reasons = append(reasons, reason)
		}
		names[reason] = append(names[reason], instance)
	}
	for _, a := range all {
		wanted := a.Run == nil && a.Release == v && a.Desired == DesiredRun && !a.Completed()
		holdsVolume := a.Desired != DesiredRun && a.Live() && len(a.Mounts) > 0
		switch {
		case wanted && lost(a.Node):
			add(a.Instance(), "its node is down")
		case wanted:
			add(a.Instance(), a.waitReason())
		case holdsVolume && lost(a.Node):
			add(a.Instance(), fmt.Sprintf("the %s replica holds volume %s on a node that is down", a.Release, a.Mounts[0].Name))
		case holdsVolume:
			add(a.Instance(), fmt.Sprintf("the %s replica is still stopping and holds volume %s", a.Release, a.Mounts[0].Name))
		}
	}
	for _, u := range unplaced {
		add(fmt.Sprintf("%s.%d", u.Type, u.Slot), "cannot be placed yet: "+strings.Join(u.Reasons, "; "))
	}
	lines := make([]string, 0, len(reasons))
	for _, reason := range reasons {
		slices.SortFunc(names[reason], CompareNames)
		lines = append(lines, strings.Join(names[reason], ", ")+": "+reason)
	}
	slices.SortFunc(lines, CompareNames)
	return lines
}

// waitReason returns the reason why a is not serving, or "" if it is.
func (a *Allocation) waitReason() string {
	what := map[AllocationState]string{
		AllocationPending:   "waiting for its node",
		AllocationPulling:   "pulling its image",
		AllocationStarting:  "waiting for its health check to pass",
		AllocationUnhealthy: "failing its health check",
		AllocationBackoff:   "exited, restarting",
		AllocationFailed:    "failed permanently",
	}[a.Observed.State]
	reason := a.Observed.Reason
	if what == "" || reason == "" {
		return what
	}
	if a.Observed.State == AllocationStarting {
		return reason
	}
	return what + ": " + reason
}

// Ahead describes a change to an app that blocks the next change.
type Ahead struct {
	What   string // "the deployment of v8 to finish (Deploy 1a2b3c4 by ada, started 2m0s ago)"
	Cancel string // the command that cancels it
}

// Ahead describes x as a blocking change. rel is its release, or nil if unknown.
func (x *Deployment) Ahead(rel *Release, now time.Time) Ahead {
	about := ""
	if rel != nil {
		about = fmt.Sprintf("%s by %s, ", rel.Description, rel.CreatedBy)
	}
	return Ahead{What: fmt.Sprintf("the deployment of %s to finish (%sstarted %s ago)", x.Release, about, elapsed(x.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas deployments cancel %s -a %s", x.ID, x.App)}
}

// Ahead describes b as a blocking change.
func (b *Build) Ahead(now time.Time) Ahead {
	return Ahead{What: fmt.Sprintf("build %s to finish (by %s, started %s ago)", b.ID, b.CreatedBy, elapsed(b.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas builds cancel %s -a %s", b.ID, b.App)}
}

// elapsed returns the elapsed time, rounded to seconds. It is never negative, although the clocks of two hosts may
// differ.
func elapsed(began, now time.Time) time.Duration { return max(0, now.Sub(began)).Round(time.Second) }

const (
	notListening    = "did not listen on port "
	notListeningYet = "does not listen on port "
	insteadOn       = " (listening: "
	onlyInside      = "localhost:"
)

// NotListening is the reason of a replica that did not listen on its port within
// its boot limit. listening is what it listens on instead: "3000", or
// "localhost:3000" if nobody outside its container can reach that.
func NotListening(port int, limit time.Duration, listening []string) string {
	return fmt.Sprintf("%s%d within %gs", notListening, port, limit.Seconds()) + instead(listening)
}

// NotListeningYet is the reason of a replica that still has time to listen on its port,
// with the way out if it seems to need one.
func NotListeningYet(port int, listening []string) string {
	reason := fmt.Sprintf("%s%d yet", notListeningYet, port) + instead(listening)
	if len(listening) > 0 {
		reason += ": " + ListeningAdvice(reason)
	}
	return reason
}

// ServiceNotListeningYet is NotListeningYet for a Compose service.
func ServiceNotListeningYet(port int, listening []string) string {
	reason := NotListeningYet(port, nil) + instead(listening)
	if len(listening) > 0 {
		reason += ": " + ServiceListeningAdvice(reason)
	}
	return reason
}

func instead(listening []string) string {
	if len(listening) == 0 {
		return ""
	}
	return insteadOn + strings.Join(listening, ", ") + ")"
}

// OtherPorts returns the ports on which a replica with such a reason accepts connections from outside its container. It
// returns none if the replica has opened the expected port on localhost, because another port is not the fix then.
func OtherPorts(text string) (ports []int) {
	m := listeningRE().FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	for at := range strings.SplitSeq(m[2], ", ") {
		if at == onlyInside+m[1] {
			return nil
		}
		if port, err := strconv.Atoi(at); err == nil {
			ports = append(ports, port)
		}
	}
	return ports
}

var listeningRE = Pattern(`not listen on port ([0-9]+) [^(]*\(listening: ([^)]*)\)`)

// parseListening returns the expected port in a text with such a reason, or "", and the list of open ports. local is set
// if the expected port is open on localhost.
func parseListening(text string) (port, list string, local bool) {
	_, rest, ok := strings.Cut(text, notListening)
	if !ok {
		_, rest, _ = strings.Cut(text, notListeningYet)
	}
	port, _, _ = strings.Cut(rest, " ")
	_, list, _ = strings.Cut(rest, insteadOn)
	list, _, _ = strings.Cut(list, ")")
	for at := range strings.SplitSeq(list, ", ") {
		local = local || strings.TrimSuffix(at, "/udp") == onlyInside+port
	}
	return port, list, local
}

// ServiceListeningAdvice is ListeningAdvice for a Compose service, which has no paas.toml and may have no $PORT.
func ServiceListeningAdvice(text string) string {
	port, list, local := parseListening(text)
	number, udp := strings.CutSuffix(list, "/udp")
	switch others := OtherPorts(text); {
	case port == "":
		return ""
	case local:
		return "make it listen on 0.0.0.0:" + port + ", not on localhost"
	case udp && !strings.ContainsAny(list, ",:"):
		return "if it serves only UDP, add x-paas: {port: " + number + ", check: {kind: udp}}"
	case len(others) == 1:
		return fmt.Sprintf("change port %s to %d in the Compose file, or set x-paas.port to %[2]d", port, others[0])
	case len(others) > 1:
		return "set x-paas.port to one of the ports that it listens on"
	}
	return "make it listen on 0.0.0.0:" + port + ", or raise x-paas.check.boot if it needs more time"
}

// ListeningAdvice returns the fix for a text with such a reason; "" for all other texts.
func ListeningAdvice(text string) string {
	port, list, local := parseListening(text)
	if port == "" {
		return ""
	}
	if local {
		return "listen on 0.0.0.0:$PORT, not on localhost"
	}
	if number, udp := strings.CutSuffix(list, "/udp"); udp && !strings.ContainsAny(list, ",:") {
		return `if it serves only UDP, set in paas.toml: [process.web] port = ` + number + ` and check = { kind = "udp" }`
	}
	if list != "" && !strings.Contains(list, ",") && !strings.HasPrefix(list, onlyInside) {
		return fmt.Sprintf("listen on $PORT, which is %s, or set in paas.toml: [process.web] port = %s", port, list)
	}
	if list != "" {
		return fmt.Sprintf("listen on 0.0.0.0:$PORT ($PORT is %s)", port)
	}
	return "listen on 0.0.0.0:$PORT"
}
