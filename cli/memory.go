package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// memoryFacts is what the kernel says of memory.
type memoryFacts struct {
	AvailableBytes int64 // can be had without swapping
	TotalBytes     int64
	Err            error // why that is not known
}

// readMemory reads proc/meminfo below root, which is "/" but for tests.
func readMemory(root string) memoryFacts {
	data, err := os.ReadFile(filepath.Join(root, "proc/meminfo"))
	if err != nil {
		return memoryFacts{Err: err}
	}
	f, seen := memoryFacts{}, 0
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
