package setting

import (
	"cmp"
	"errors"
	"strconv"
	"time"

	"paas/cluster"
)

const (
	day = 24 * time.Hour
	// maxBackupDays bounds the leader's index of log pieces, which takes about 10 MB per week and busy database.
	maxBackupDays = 90
	timeOfDay     = "15:04"
	// defaultBackupCache is 10% of the smallest disk that providers offer.
	defaultBackupCache = "2G"
)

func parseTimeOfDay(text string) (string, error) {
	at, err := time.Parse(timeOfDay, text)
	if err != nil {
		return "", errors.New("it must be a time in UTC from 00:00 to 23:59")
	}
	return at.Format(timeOfDay), nil
}

// BackupRetention returns how far back the backups of a database or volume reach. It does not apply to the deletion of
// a whole archive that has ended, so that no value deletes the newest backup.
func BackupRetention(s *cluster.Settings) time.Duration {
	if days, err := strconv.Atoi(s.Values[BackupDays].Text); err == nil {
		return time.Duration(days) * day
	}
	return cluster.BackupsKept
}

// SinceBackupTime returns how long before now the daily backups were last due, and false if they have no time of day.
func SinceBackupTime(s *cluster.Settings, now time.Time) (time.Duration, bool) {
	at, err := time.Parse(timeOfDay, s.Values[BackupTime].Text)
	if err != nil {
		return 0, false
	}
	shifted := now.Add(-time.Duration(at.Hour()*60+at.Minute()) * time.Minute)
	return shifted.Sub(shifted.Truncate(day)), true
}

func parseBackupCache(text string) (string, error) {
	if _, ok := cluster.ParseBytes(text); !ok && text != "0" {
		return "", errors.New("it must be a size with a unit, or 0")
	}
	return text, nil
}

// BackupCacheBytes returns how much each server keeps of the backups that the bucket has.
func BackupCacheBytes(s *cluster.Settings) int64 {
	n, _ := cluster.ParseBytes(cmp.Or(s.Values[BackupCache].Text, defaultBackupCache)) // it was checked when it was set
	return n
}
