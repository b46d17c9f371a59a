package backups

import (
	"context"
	"fmt"

	"paas/api"
	"paas/ui/web"
)

// downloadBackup sends the backup of a volume as a tar, or that of a database as a dump.
func downloadBackup(ctx context.Context, v *web.Visit, file *web.Attachment) error {
	f, when := v.Form(), "latest"
	in := api.DownloadBackup{To: f.Time("to", "Time"), Database: f.Text("inner")}
	if !in.To.IsZero() {
		when = in.To.UTC().Format("20060102T150405Z")
	}
	file.Name = fmt.Sprintf("%s-%s-%s.tar", v.AppName(), volumeInPath(v), when)
	if f.Checked("database") {
		file.Name = fmt.Sprintf("%s-%s.dump", v.AppName(), when)
	}
	if err := f.Err(); err != nil {
		return err
	}
	return file.Slowly(func() error { return v.API.DownloadBackup(ctx, v.AppName(), volumeInPath(v), in, file) })
}
