package backups

import (
	"context"

	"paas/cluster/setting"
	"paas/ui/web"
)

// schedule describes the cluster settings for data backups.
type schedule struct {
	Days, Time string
	// Hourly is set on the page of a database that is backed up each hour, and AllKinds on the page of the cluster.
	Hourly, AllKinds bool
}

// scheduleOf returns nil if the user may not read the cluster settings.
func scheduleOf(ctx context.Context, v *web.Visit) (*schedule, error) {
	if !v.May("list-settings", "") {
		return nil, nil
	}
	all, err := v.API.Settings(ctx)
	result := &schedule{}
	for _, s := range all {
		switch s.Name {
		case setting.BackupDays:
			result.Days = s.Text()
		case setting.BackupTime:
			result.Time = s.Value
		}
	}
	return result, err
}
