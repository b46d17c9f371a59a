package backups

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/apps/{app}/backups", showArchives)
	s.Task("/apps/{app}/backups/{volume}", backUp)
	s.Task("/apps/{app}/backups/{volume}/restore", restore)
	s.FormPage("/apps/{app}/backups/{volume}/in-place", askRestoreInPlace)
	s.Task("/apps/{app}/backups/{volume}/replace", restoreInPlace)
	s.Handle("POST /apps/{app}/dump", downloadDump(s))
	s.Page("/backups", showStorage)
	s.Action("/backups", setStorage)
	s.Page("/backups/remove", web.Needs("remove-backup-storage", askRemoveStorage))
	s.Action("/backups/remove", removeStorage)
	s.FormPage("/backups/key", revealKey)
}
