package volumemark

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
)

const (
	// seenFile holds a cluster.UnseenPeriod. Its modification time is the last Touch, which thus works on a full disk.
	seenFile   = "paas-seen.json"
	touchEvery = 30 * time.Second
	// minUnseen is the shortest period that can contain a time; see cluster.UnseenPeriod.Contains.
	minUnseen = 3 * time.Minute
)

// Touch records that an agent runs with the volume in dir, and returns the latest period in which none did. It returns no
// period if it cannot write, because the agent may then have run without a trace.
func Touch(dir string, now time.Time) (unseen cluster.UnseenPeriod) {
	if !filepath.IsAbs(dir) {
		return unseen
	}
	path := filepath.Join(filepath.Dir(dir), seenFile)
	info, err := os.Stat(path)
	if err == nil && now.Sub(info.ModTime()) < minUnseen {
		data, _ := os.ReadFile(path)
		_ = json.Unmarshal(data, &unseen) // a damaged file has no period
		if now.Sub(info.ModTime()).Abs() < touchEvery {
			return unseen
		}
	} else {
		if err == nil {
			unseen = cluster.UnseenPeriod{From: info.ModTime().Unix(), To: now.Unix()}
		}
		data, _ := json.Marshal(unseen) // never fails
		if atomicfile.Write(path, data, 0o600) != nil {
			unseen = cluster.UnseenPeriod{}
		}
	}
	if os.Chtimes(path, now, now) != nil {
		return cluster.UnseenPeriod{}
	}
	return unseen
}

// Redate moves the last Touch by the step that the host's clock has made since, which is no period without an agent.
func Redate(dir string, step time.Duration) {
	if step.Abs() < touchEvery || !filepath.IsAbs(dir) {
		return
	}
	path := filepath.Join(filepath.Dir(dir), seenFile)
	if info, err := os.Stat(path); err == nil {
		_ = os.Chtimes(path, time.Time{}, info.ModTime().Add(step)) // Touch notices a failure
	}
}
