//go:build linux

package host

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"os"
	"os/signal"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cluster"
	"paas/server"
	"paas/telemetry"
	"paas/telemetry/stores"
)

const (
	// telemetryCommand is the hidden command of the process that stores metrics and logs.
	telemetryCommand = "telemetry-stores"
	// The process gets 10 % of the host's memory, within these bounds.
	telemetryMemoryMin = telemetry.MinMemoryBytes
	telemetryMemoryMax = 400 << 20
	// The series of a large cluster may raise that to 1/seriesMemoryPart of the host's memory.
	seriesMemoryPart = 4
	// Metrics get 5 % of the disk, and at least metricsDiskMin.
	metricsDiskMin = 256 << 20
	// Logs get 10 % of the disk, within these bounds, but never more than 20 %.
	logsDiskMin = 512 << 20
	logsDiskMax = 50 << 30
	// Old logs give way well before backups and builds stop, at 10 % free space.
	logsFreePercent = 15
	// The stores leave 1/reservePart of the disk free, and at least reserveMin.
	reservePart = 20
	reserveMin  = 64 << 20
	// Metrics and logs are deleted after telemetryRetention, or earlier if the disk fills up.
	telemetryRetention = 30 * 24 * time.Hour
	auditRetention     = 366 * 24 * time.Hour
)

// addTelemetry configures the server to run the telemetry process, unless --no-telemetry is set.
func addTelemetry(in *command.Invocation, c *server.Config) {
	if in.Bool("no-telemetry") {
		return
	}
	total := ReadMemory("/").TotalBytes
	usual := min(max(total/10, telemetryMemoryMin), telemetryMemoryMax)
	c.TelemetryMemory = max(total/seriesMemoryPart, usual)
	c.Telemetry = []string{c.Binary, telemetryCommand, "--memory", strconv.FormatInt(usual, 10)}
}

// telemetryStoresVerb returns the command "paas telemetry-stores".
func telemetryStoresVerb() *command.Verb {
	return &command.Verb{Name: telemetryCommand, Hidden: true,
		Summary: "store the parent server's metrics and logs",
		Flags:   []cli.Flag{&cli.Int64Flag{Name: "memory", Usage: "`BYTES`: memory limit", Value: telemetryMemoryMin}},
		Run: func(_ context.Context, in *command.Invocation) error {
			if in.Int64("memory") < telemetryMemoryMin {
				return cluster.Invalid("memory", "--memory %d is too low", in.Int64("memory")).
					Because("the minimum is %d", telemetryMemoryMin)
			}
			setPriority(storesPriority)
			signal.Ignore(os.Interrupt, syscall.SIGTERM) // the process exits when stdin closes, after the server
			syscall.Umask(0o077)                         // the databases create files with wider modes, and logs may hold secrets
			dir, err := os.Getwd()
			if err != nil {
				return fmt.Errorf("find the working directory: %w", err)
			}
			var fs syscall.Statfs_t
			if err := syscall.Statfs(dir, &fs); err != nil {
				return cluster.Invalid("directory", "cannot determine the disk size of %s", dir).Because("%v", err)
			}
			disk := int64(fs.Blocks) * fs.Bsize
			most := debug.SetMemoryLimit(-1) // from GOMEMLIMIT
			if most == math.MaxInt64 {
				most = in.Int64("memory")
			}
			return stores.Serve(stores.Config{Dir: dir, MemoryBytes: min(in.Int64("memory"), most), MaxMemoryBytes: most,
				MetricsBytes: max(disk/20, metricsDiskMin),
				ReserveBytes: max(disk/reservePart, reserveMin), Retention: telemetryRetention,
				LogsBytes: min(max(disk/10, logsDiskMin), logsDiskMax, disk/5), LogsFreePercent: logsFreePercent,
				AuditRetention: auditRetention,
				Logger:         slog.New(slog.NewTextHandler(in.Out.Err, &slog.HandlerOptions{Level: slog.LevelWarn}))},
				telemetry.Socket, in.Stdin)
		}}
}
