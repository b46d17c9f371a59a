package service

import (
	"context"
	_ "embed"
	"os"
	"path"
	"strings"
	"time"

	"paas/cluster"
)

//go:embed paas.service
var unitText string

// unitFor returns the unit that starts the binary at a path.
func unitFor(binary string) string {
	return strings.Replace(unitText, "ExecStart="+BinaryPath, "ExecStart="+binary, 1)
}

// Installed reports whether this host has the unit of paas.
func Installed() bool { return new(Host).exists(UnitPath) }

// InstalledDataDir returns the data directory of this host's service.
func InstalledDataDir() (string, error) {
	text, err := new(Host).read(SettingsPath)
	return settings(text).dataDir(), err
}

// isManaged reports whether unit was written by Install.
func isManaged(unit string) bool { return strings.HasPrefix(unit, "# Managed by paas") }

// execStartRE matches the command of all released units. It leaves every setting to SettingsPath.
var execStartRE = cluster.Pattern(`(?m)^ExecStart=(/\S+) (?:\$PAAS_MODE|server) --data /var/lib/paas \$PAAS_FLAGS$`)

// binaryOf returns the program that unit starts, or "" if its command was edited.
func binaryOf(unit string) string {
	if m := execStartRE().FindStringSubmatch(unit); m != nil {
		return m[1]
	}
	return ""
}

// checkUnit refuses a unit whose command was edited, because its settings and data directory are unknown.
func checkUnit(unit string) error {
	if unit == "" || binaryOf(unit) != "" {
		return nil
	}
	return cluster.Conflict("install", "%s was edited by hand", UnitPath).
		Because("its ExecStart line has settings that would be lost").
		WithHint("move its flags to PAAS_FLAGS in " + SettingsPath + " and delete the unit, then run: paas install")
}

// RefreshUnit replaces a managed unit that starts binary with this version's.
func RefreshUnit(ctx context.Context, binary string) error {
	h := &Host{Run: Run}
	return h.refreshUnit(ctx, binary)
}

func (h *Host) refreshUnit(ctx context.Context, binary string) error {
	unit, err := h.read(UnitPath)
	if err != nil || !isManaged(unit) || binaryOf(unit) != binary || unit == unitFor(binary) {
		return err
	}
	if err := h.write(UnitPath, unitFor(binary), 0o644); err != nil {
		return err
	}
	return h.command(systemctl("daemon-reload"))(ctx)
}

// Restarting reports whether systemd is stopping this process in order to start it again. A stop and a shutdown of the
// host send the same signal, but end the node's service.
func Restarting(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	cgroups, _ := os.ReadFile("/proc/self/cgroup")                          // without it no unit matches
	jobs, _ := Run(ctx, systemctl("list-jobs", "--no-legend", "--full")...) // without it no job does
	return hasRestartJob(jobs, string(cgroups))
}

// hasRestartJob reports whether the output of "systemctl list-jobs" has a restart of the unit in cgroups.
func hasRestartJob(jobs, cgroups string) bool {
	for job := range strings.Lines(jobs) {
		fields := strings.Fields(job) // JOB UNIT TYPE STATE
		if len(fields) < 3 || fields[2] != "restart" && fields[2] != "try-restart" {
			continue
		}
		for line := range strings.Lines(cgroups) {
			if path.Base(strings.TrimSpace(line)) == fields[1] {
				return true
			}
		}
	}
	return false
}
