package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
)

// diskIO holds the bytes that a cgroup has read from and written to each block device, by "MAJOR:MINOR".
type diskIO map[string]struct{ read, written int64 }

// diskUnified parses lines like "8:0 rbytes=10 wbytes=20 rios=1 …".
func diskUnified(text []byte) diskIO {
	all, device := diskIO{}, ""
	for word := range bytes.FieldsSeq(text) {
		key, value, pair := bytes.Cut(word, []byte("="))
		if !pair {
			device = string(word)
			continue
		}
		all.add(device, string(key), number(value))
	}
	return all
}

// diskV1 parses cgroup v1 lines like "8:0 Read 10".
func diskV1(text []byte) diskIO {
	all := diskIO{}
	for line := range bytes.Lines(text) {
		if f := bytes.Fields(line); len(f) == 3 { // not the total
			all.add(string(f[0]), string(f[1]), number(f[2]))
		}
	}
	return all
}

func (all diskIO) add(device, key string, n int64) {
	d := all[device]
	switch key {
	case "rbytes", "Read":
		d.read += n
	case "wbytes", "Write":
		d.written += n
	}
	if n > 0 {
		all[device] = d
	}
}

// sumDisks adds up the devices at the top of each stack. The kernel counts a request to LVM, dm-crypt or software RAID
// again for each device below it. devices is /sys/dev/block.
func sumDisks(devices string, all diskIO) (read, written int64) {
	below := map[string]bool{}
	for device := range all {
		if len(all) > 1 {
			markLowerDevices(filepath.Join(devices, device), below)
		}
	}
	for device, d := range all {
		if !below[device] {
			read, written = read+d.read, written+d.written
		}
	}
	return read, written
}

// markLowerDevices adds the numbers of all devices below the one in dir. cgroups count a partition as its disk.
func markLowerDevices(dir string, below map[string]bool) {
	entries, _ := os.ReadDir(filepath.Join(dir, "slaves")) // a device without any is a disk
	for _, e := range entries {
		lower, err := filepath.EvalSymlinks(filepath.Join(dir, "slaves", e.Name()))
		if err != nil {
			continue
		}
		if contents(lower, "partition") != nil {
			lower = filepath.Dir(lower)
		}
		if device := strings.TrimSpace(string(contents(lower, "dev"))); !below[device] {
			below[device] = true
			markLowerDevices(lower, below)
		}
	}
}
