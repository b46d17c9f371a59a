package host

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// MemoryFacts is what the kernel says of memory.
type MemoryFacts struct {
	AvailableBytes int64 // can be had without swapping
	TotalBytes     int64
	Err            error // why that is not known
}

// ReadMemory reads proc/meminfo below root, which is "/" but for tests.
func ReadMemory(root string) MemoryFacts {
	data, err := os.ReadFile(filepath.Join(root, "proc/meminfo"))
	if err != nil {
		return MemoryFacts{Err: err}
	}
	f, seen := MemoryFacts{}, 0
	for line := range strings.SplitSeq(string(data), "\n") {
		for name, to := range map[string]*int64{"MemAvailable": &f.AvailableBytes, "MemTotal": &f.TotalBytes} {
			var kib int64
			if _, err := fmt.Sscanf(line, name+": %d kB", &kib); err == nil {
				*to, seen = kib<<10, seen+1
			}
		}
	}
	if seen < 2 {
		f.Err = fmt.Errorf("%s does not say it", "/proc/meminfo")
	}
	return f
}
