package stores

import (
	"cmp"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/prometheus/tsdb"

	"paas/telemetry"
)

// damagedKept is the time that an operator has to look at damaged data before it is deleted.
const damagedKept = 7 * 24 * time.Hour

// setDamagedAside renames unreadable blocks. A single such block would keep the database from opening.
func setDamagedAside(dir string, log *slog.Logger) error {
	blocks, err := filepath.Glob(filepath.Join(dir, "01*")) // their names begin with the time
	if err != nil {
		return err
	}
	for _, b := range blocks {
		if _, err := os.Stat(filepath.Join(b, "meta.json")); err != nil {
			continue // half written or half deleted: the database removes it
		}
		block, err := tsdb.OpenBlock(log, b, nil, nil)
		if err == nil {
			err = block.Close()
		}
		if err == nil {
			continue
		}
		aside := filepath.Join(dir, telemetry.Damaged+filepath.Base(b))
		log.Error("quarantined a corrupt metrics block; queries will not include its time range", "block", aside, "err", err)
		if err := telemetry.SetAside(b, aside); err != nil {
			return fmt.Errorf("quarantine corrupt metrics: %w", err)
		}
	}
	return nil
}

// tidy deletes damaged data that is old, or takes more than half of the disk quota of its kind. The remainder is
// subtracted from that quota until the next start.
func (s *Stores) tidy(now time.Time) {
	for dir, space := range map[string]*int64{filepath.Join(s.cfg.Dir, "metrics"): &s.cfg.MetricsBytes,
		s.cfg.Dir: &s.cfg.LogsBytes} { // independent: order does not matter
		if left := s.dropDamaged(dir, *space/2, now); *space > 0 {
			*space -= left
		}
	}
}

// dropDamaged deletes the damaged data in dir that is older than damagedKept, and then the oldest data while the rest
// exceeds limit bytes. A limit of 0 means none. It returns the remaining size.
func (s *Stores) dropDamaged(dir string, limit int64, now time.Time) (left int64) {
	type folder struct {
		path string
		at   time.Time
		size int64
	}
	paths, _ := filepath.Glob(filepath.Join(dir, telemetry.Damaged+"*")) // the pattern is valid
	var all []folder
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			f := folder{path, info.ModTime(), sizeOf(path)}
			all, left = append(all, f), left+f.size
		}
	}
	slices.SortFunc(all, func(a, b folder) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.path, b.path)) })
	for _, f := range all {
		if now.Sub(f.at) < damagedKept && (limit == 0 || left <= limit) {
			break // the others are newer
		}
		if err := os.RemoveAll(f.path); err != nil {
			s.log.Warn("damaged data was not deleted", "folder", f.path, "err", err)
			continue
		}
		s.log.Info("damaged data was deleted", "folder", f.path, "bytes", f.size)
		left -= f.size
	}
	return left
}

// sizeOf returns the size of all files below a folder.
func sizeOf(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // unreadable files count as empty
		}
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
