package replica

import (
	"strings"
	"time"
)

// crashNoted is how long a recovered replica reports its last crash.
const crashNoted = time.Hour

// crash is an exit that the replica itself caused. The zero value is none.
type crash struct {
	why string
	at  time.Time
}

// crashHead begins the reason of a healthy replica that crashed before.
const crashHead = "crashed before: "

// note returns the reason for a replica that has recovered from c, or "" after crashNoted.
func (c crash) note(now time.Time) string {
	if c.why == "" || now.Sub(c.at) >= crashNoted {
		return ""
	}
	return crashHead + c.why
}

// expiry returns a timer that fires when a healthy replica stops reporting c.
func (c crash) expiry(p phase) *time.Timer {
	if c.why != "" && p == phaseHealthy {
		return time.NewTimer(time.Until(c.at.Add(crashNoted)))
	}
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// parseCrash recovers a crash from a reason after the agent has restarted. The running container started right after
// the crash.
func parseCrash(reason string, started time.Time) crash {
	why, ok := strings.CutPrefix(reason, crashHead)
	if !ok {
		return crash{}
	}
	return crash{why: why, at: started}
}
