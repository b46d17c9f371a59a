package replica

import (
	"strings"
	"time"
)

// crashShownFor is how long a recovered replica reports its last crash.
const crashShownFor = time.Hour

// crash is an exit that the replica itself caused. The zero value is none.
type crash struct {
	why string
	at  time.Time
}

// crashPrefix begins the reason of a healthy replica that crashed before.
const crashPrefix = "crashed before: "

// note returns the reason for a replica that has recovered from c, or "" after crashShownFor.
func (c crash) note(now time.Time) string {
	if c.why == "" || now.Sub(c.at) >= crashShownFor {
		return ""
	}
	return crashPrefix + c.why
}

// expiry returns a timer that fires when a healthy replica stops reporting c.
func (c crash) expiry(p phase) *time.Timer {
	if c.why != "" && p == phaseHealthy {
		return time.NewTimer(time.Until(c.at.Add(crashShownFor)))
	}
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// parseCrash recovers a crash from a reason after the agent has restarted. The running container started right after
// the crash.
func parseCrash(reason string, started time.Time) crash {
	why, ok := strings.CutPrefix(reason, crashPrefix)
	if !ok {
		return crash{}
	}
	return crash{why: why, at: started}
}
