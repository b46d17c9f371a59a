package cluster

import (
	"fmt"
	"path"
	"strings"
)

const (
	// MaxEntryDepth bounds the directories above an entry of an uploaded archive. Each is opened again for every entry
	// below it, so the thousands that one name can hold would keep a processor busy for minutes.
	MaxEntryDepth = 100
	// MaxEntryNameBytes bounds the name of such an entry as Linux bounds a path (PATH_MAX).
	MaxEntryNameBytes = 4096
)

// CheckEntryName returns an error if a name in an uploaded archive is too long or too deep. The caller names the entry.
func CheckEntryName(name string) error {
	if len(name) > MaxEntryNameBytes {
		return fmt.Errorf("its name is longer than %d bytes", MaxEntryNameBytes)
	}
	if strings.Count(path.Clean(name), "/") >= MaxEntryDepth {
		return fmt.Errorf("it is nested more than %d directories deep", MaxEntryDepth)
	}
	return nil
}
