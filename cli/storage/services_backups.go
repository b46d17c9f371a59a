package storage

import (
	"fmt"
	"slices"

	"paas/api"
	"paas/cli/display"
)

// shownSpans limits the restorable times of each archive in paas databases info. A database without a log has one for
// every backup.
const shownSpans = 3

// backupFields describes the archive that a service writes, and the times that its earlier ones can still restore.
func (s service) backupFields(o *display.Output, archives []api.ArchiveInfo) [][2]string {
	fields := [][2]string{{"Backups", fmt.Sprintf("none; to have them: paas databases backup %s --schedule on", s.Name)}}
	var earlier [][2]string
	omitted, isEmpty := 0, false
	for _, a := range archives {
		hidden := max(0, len(a.Spans)-shownSpans)
		a.Spans, omitted = a.Spans[hidden:], omitted+hidden
		if a.EndedAt.IsZero() {
			fields, isEmpty = archiveFields(o, a), len(a.Spans) == 0
			continue
		}
		for _, span := range a.Spans {
			earlier = append(earlier, [2]string{"Restorable", spanText(span) + ", " + originOf(a)})
		}
	}
	at := slices.IndexFunc(fields, func(f [2]string) bool { return f[0] == "Restorable" })
	if at < 0 {
		at = len(fields)
	} else if isEmpty && earlier != nil { // the field would deny the earlier backups
		fields = slices.Delete(fields, at, at+1)
	}
	if omitted > 0 {
		earlier = slices.Insert(earlier, 0, [2]string{"Not shown", fmt.Sprintf("%d more; list all: paas databases backups %s", omitted, s.Name)})
	}
	return slices.Insert(fields, at, earlier...)
}

// originOf tells where the data of an archive that has ended comes from.
func originOf(a api.ArchiveInfo) string {
	switch {
	case a.Replaced:
		return "from before a restore in place"
	case a.Successor != "":
		return "from before a clock correction"
	}
	return "from an earlier database of this name"
}
