package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

const (
	// maxSkew is how far clocks may be apart before anybody is told.
	maxSkew = 5 * time.Second
	// badSkew is what the internal certificates of apps tolerate (identity's skew).
	badSkew = 5 * time.Minute
	// dateGrain is how exactly an HTTP answer says the time.
	dateGrain = time.Second
)

// clockFacts is this host's clock and what it can be compared with. Zero times
// are not known.
type clockFacts struct {
	Now time.Time
	// Newest is the time stamp of the newest thing in the cluster's state.
	Newest time.Time
	// Server is the server's clock, read within Took before or after Now.
	Server time.Time
	Took   time.Duration
	// Hardware is the clock that goes on without power, in whatever zone.
	Hardware time.Time
	// Free says that nothing keeps the clock right: the kernel was told of no
	// synchronisation for hours.
	Free bool
}

// readClock asks the kernel about the host's own clock. root is "/" but for tests.
func readClock(root string, now time.Time) clockFacts {
	f := clockFacts{Now: now, Free: clockUnsynchronized()}
	data, err := os.ReadFile(filepath.Join(root, "sys/class/rtc/rtc0/since_epoch"))
	if seconds, bad := strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64); err == nil && bad == nil {
		f.Hardware = time.Unix(seconds, 0)
	}
	return f
}

// judgeClock finds a clock that is wrong, either way, as far as anybody here can
// know: the state holds times that are past, the server has a clock of its own,
// and so has the hardware.
func judgeClock(f clockFacts) display.Finding {
	const do = "enable time synchronization: sudo timedatectl set-ntp true"
	if behind := f.Newest.Sub(f.Now); !f.Newest.IsZero() && behind > maxSkew {
		return skewed(behind, "behind the cluster's latest event", do)
	}
	if !f.Server.IsZero() {
		apart, bound := f.Now.Sub(f.Server), maxSkew+f.Took+dateGrain
		if apart > bound {
			return skewed(apart, "ahead of the server's clock", do+"\nif the server's clock is wrong, run that on the server")
		}
		if -apart > bound {
			return skewed(-apart, "behind the server's clock", do+"\nif the server's clock is wrong, run that on the server")
		}
	}
	if !f.Free {
		return display.Fine("clock", "the time is %s", f.Now.UTC().Format(time.RFC3339))
	}
	if apart := f.Now.Sub(f.Hardware); !f.Hardware.IsZero() && !wholeZone(apart) {
		where := "ahead of"
		if apart < 0 {
			where = "behind"
		}
		return display.Warning("clock", do+"\nif the system clock is correct: sudo hwclock --systohc",
			"the clock is not synchronized, and is %s %s the hardware clock", format.Elapsed(apart.Abs()), where)
	}
	return display.Warning("clock", do, "the clock is not synchronized (no NTP); the time is %s", f.Now.UTC().Format(time.RFC3339))
}

// wholeZone reports whether a hardware clock is as far away as a zone may be:
// some run in local time.
func wholeZone(apart time.Duration) bool {
	return apart.Abs() <= 15*time.Hour && (apart-apart.Round(15*time.Minute)).Abs() < time.Minute
}

func skewed(by time.Duration, how, do string) display.Finding {
	if by < badSkew {
		return display.Warning("clock", do, "this clock is %s %s", format.Elapsed(by), how)
	}
	return display.Broken("clock", cluster.Errorf(cluster.KindInvalid, "clock", "this clock is %s %s",
		format.Elapsed(by), how).
		Because("%s", fmt.Sprintf("certificates and tokens tolerate a skew of %s", format.Elapsed(badSkew))).WithHint(do))
}
