package telemetry

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

const (
	// crashesBeforeQuarantine is the number of early crashes after which damaged data is looked for.
	crashesBeforeQuarantine = 3
	// tailBytes limits the output that is kept to explain why the process exited.
	tailBytes = 16 << 10
)

// exitLine returns the line of a process's output that explains the exit: a panic's message, or else the last line.
func exitLine(output string) string {
	var out string
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if len(line) > 0 {
			out = line
		}
		if strings.HasPrefix(line, "panic:") {
			break
		}
	}
	return out[:min(len(out), 300)]
}

// Damaged is the name prefix of folders that the stores cannot read. They are deleted after a while.
const Damaged = "damaged-"

// SetAside renames a damaged folder, and sets its modification time to now, from which its retention counts.
func SetAside(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	now := time.Now()
	_ = os.Chtimes(to, now, now) // on failure it is only deleted sooner
	return nil
}

// damagedDay finds the folder of a day's logs in an error of the log database, which exits when it cannot read a file
// there.
var damagedDay = regexp.MustCompile(`(logs|audit)/partitions/(\d{8})\b`)

// quarantineLogs sets aside the day of logs that crashes the process at every start. It reports whether it found such a
// day.
func (p *Process) quarantineLogs() bool {
	m := damagedDay.FindSubmatch([]byte(p.stderr.String()))
	if m == nil {
		return false
	}
	kind, day := string(m[1]), string(m[2])
	from, to := filepath.Join(p.cfg.Dir, kind, "partitions", day), filepath.Join(p.cfg.Dir, Damaged+kind+"-"+day)
	if err := SetAside(from, to); err != nil {
		p.log.Error("cannot quarantine a corrupt day of logs", "folder", from, "err", err)
		return false
	}
	p.log.Error("quarantined a corrupt day of logs; searches will not include it", "folder", to)
	return true
}
