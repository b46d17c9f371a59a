package replica

import (
	"strings"
	"time"
)

// crashNoted sets how long a replica that is well again says why it last ended.
const crashNoted = time.Hour

// crash is an end of a replica that was its own doing. The zero value is none.
type crash struct {
	why string
	at  time.Time
}

// crashHead begins the reason of a healthy replica that crashed before.
const crashHead = "crashed before: "

// note is the reason of a replica that has been well since c; "" after crashNoted.
func (c crash) note(now time.Time) string {
	if c.why == "" || now.Sub(c.at) >= crashNoted {
		return ""
	}
	return crashHead + c.why
}

// calms fires when a healthy replica has no more to say of c.
func (c crash) calms(p phase) *time.Timer {
	if c.why != "" && p == phaseHealthy {
		return time.NewTimer(time.Until(c.at.Add(crashNoted)))
	}
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// noted reads such a reason back after a restart of the agent. The container that runs
// was started right after the crash.
func noted(reason string, started time.Time) crash {
	why, ok := strings.CutPrefix(reason, crashHead)
	if !ok {
		return crash{}
	}
	return crash{why: why, at: started}
}
