package engine

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	dockercontainer "github.com/docker/docker/api/types/container"
)

// openFilesCeiling is the limit that most engines before Docker 29 gave to containers. A higher one harms programs
// that allocate or close every possible descriptor.
const openFilesCeiling = 1 << 20

// openFilesLimit returns the option that allows n open files. 0 leaves the limit to Docker.
func openFilesLimit(n int64) []*dockercontainer.Ulimit {
	if n == 0 {
		return nil
	}
	return []*dockercontainer.Ulimit{{Name: "nofile", Soft: n, Hard: n}}
}

// maxOpenFiles returns the limit of open files for containers, or 0 if it is unknown. Docker 29 leaves them a soft limit
// of 1,024. They inherit containerd's hard limit, which Docker's API does not report. Asking for more would stop them
// from starting on hosts without CAP_SYS_RESOURCE, such as LXC guests.
func maxOpenFiles(proc string) (limit int64) {
	processes, _ := filepath.Glob(filepath.Join(proc, "[0-9]*")) // the pattern is valid
	for _, dir := range processes {
		status := filepath.Join(dir, "status")
		if !slices.Equal(fieldsAfter(status, "Name:"), []string{"containerd"}) {
			continue
		}
		// Any app or user can give a process that name.
		if len(fieldsAfter(status, "NSpid:")) != 1 || !slices.Equal(fieldsAfter(status, "Uid:"), []string{"0", "0", "0", "0"}) {
			continue
		}
		if _, hard := openFilesOf(dir); hard > 0 {
			limit = min(cmp.Or(limit, openFilesCeiling), hard)
		}
	}
	return limit
}

// openFilesOf returns the limits of the process with a directory in /proc. They are 0 if they cannot be read.
func openFilesOf(dir string) (soft, hard int64) {
	if fields := fieldsAfter(filepath.Join(dir, "limits"), "Max open files"); len(fields) >= 2 {
		soft, _ = strconv.ParseInt(fields[0], 10, 64)
		hard, _ = strconv.ParseInt(fields[1], 10, 64)
	}
	return soft, hard
}

// fieldsAfter returns the remaining words of the first line of a file that begins with prefix.
func fieldsAfter(file, prefix string) []string {
	data, _ := os.ReadFile(file) // the process may have exited
	for line := range strings.Lines(string(data)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			return strings.Fields(rest)
		}
	}
	return nil
}
