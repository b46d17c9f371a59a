package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
)

// UpRecord is up.json in the data directory. It describes the running process and its resources, for "paas down" and
// the next "paas up".
type UpRecord struct {
	Cluster cluster.ClusterID `json:"cluster"`
	Version string            `json:"version"`
	HTTP    string            `json:"http"`
	HTTPS   string            `json:"https"`
	HTTP3   bool              `json:"http3,omitempty"` // on the UDP port with the number of HTTPS
	Listen  string            `json:"listen"`
	Domain  cluster.Hostname  `json:"domain"`
	Context string            `json:"context"`
	Data    string            `json:"data"`
	// PID and Began name one process for ever: numbers come again, start times do not.
	PID   int    `json:"pid,omitempty"`
	Began string `json:"began,omitempty"`
	Ready bool   `json:"ready,omitempty"`

	// Before is the previously current context. Notes are remarks on this start for the user, such as unusual ports.
	Before string   `json:"context_before,omitempty"`
	Notes  []string `json:"notes,omitempty"`

	Docker string        `json:"docker,omitempty"`
	Took   time.Duration `json:"took_ns,omitempty"` // to ready
}

// Web returns the ports of the router. Its plain one serves browsers of this host if it is on loopback.
func (r *UpRecord) Web() (cluster.WebPorts, error) {
	http, err := cluster.ParseAddress("http", r.HTTP)
	if err != nil {
		return cluster.WebPorts{}, err
	}
	https, err := cluster.ParseAddress("https", r.HTTPS)
	if err != nil {
		return cluster.WebPorts{}, err
	}
	return cluster.WebPorts{HTTP: int(http.Port()), HTTPS: int(https.Port()), PlainLoopback: http.Addr().IsLoopback() ||
		http.Addr().IsUnspecified()}, nil
}

func recordFile(dir string) string { return filepath.Join(dir, "up.json") }

// ReadRecord reads the record in the data directory dir.
func ReadRecord(dir string) (*UpRecord, error) {
	data, err := os.ReadFile(recordFile(dir))
	if err != nil {
		return nil, err
	}
	r := &UpRecord{}
	if err := json.Unmarshal(data, r); err != nil {
		return nil, fmt.Errorf("read %s: %w", recordFile(dir), err)
	}
	if r.Data != "" && !SameFile(r.Data, dir) {
		r.PID, r.Began, r.Ready, r.Context = 0, "", false, "" // a copy: they are the original's
	}
	return r, nil
}

// SameFile reports whether two paths name the same existing file or directory.
func SameFile(a, b string) bool {
	x, err := os.Stat(a)
	if err != nil {
		return false
	}
	y, err := os.Stat(b)
	return err == nil && os.SameFile(x, y)
}

func (r *UpRecord) Write(dir string) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	data = append(data, '\n')
	err = atomicfile.Write(recordFile(dir), data, 0o600)
	if errors.Is(err, syscall.ENOSPC) {
		return overwrite(recordFile(dir), data, err)
	}
	return err
}

// overwrite changes a file where it is, which takes no more room than it has: a
// full disk must keep nobody from starting, stopping or removing. Without the
// file there is only full.
func overwrite(path string, data []byte, full error) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return full
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Truncate(int64(len(data))), f.Close())
}

// Alive reports whether the recorded process still is the same one.
func (r *UpRecord) Alive() bool {
	return r.PID > 0 && r.Began != "" && ProcessStart(r.PID) == r.Began
}

// ProcessStart is a process's start time in clock ticks since boot, with the boot's
// ID; "" when there is none. Field 22 of stat; the name in field 2 may hold
// anything, so fields are counted from its closing parenthesis.
func ProcessStart(pid int) string {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	_, rest, ok := strings.Cut(string(stat[max(0, strings.LastIndexByte(string(stat), ')')):]), ")")
	fields := strings.Fields(rest)
	if !ok || len(fields) < 20 || fields[0] == "Z" {
		return ""
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + "/" + fields[19]
}

// IsDataDir reports whether dir is a data directory that this program made.
func IsDataDir(dir string) bool {
	for _, name := range []string{"up.json", "cluster.cbor"} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return true
		} else if !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return false
}
