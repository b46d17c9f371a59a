package stores

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb"
	"github.com/prometheus/prometheus/util/compression"

	"paas/cluster/metric"
	_ "paas/telemetry/quiet" // before the databases
)

// Config sets the location and the resource limits of the stores.
type Config struct {
	Dir string
	// The process should stay below MemoryBytes. The sizes of caches and query results are derived from it.
	MemoryBytes int64
	// Many series may raise the limit up to MaxMemoryBytes. Beyond that, new series are dropped. 0 means MemoryBytes.
	MaxMemoryBytes int64
	// MetricsBytes is the disk quota of finished blocks. The newest hours are extra.
	MetricsBytes int64
	// ReserveBytes of the disk stay free. With less, nothing is written.
	ReserveBytes int64
	// LogsBytes is the disk quota of logs. Beyond it, the oldest lines are deleted. 0 means no limit.
	LogsBytes int64
	// With less than LogsFreePercent of the disk free, the quota shrinks; see logsLimit.
	LogsFreePercent int64
	// Metrics and logs are deleted after Keep, and the audit log after AuditRetention.
	Retention, AuditRetention time.Duration
	Logger                    *slog.Logger
}

const (
	// blockTime is the initial length of a block of metrics. Short blocks need less memory to finish.
	blockTime = 30 * time.Minute
	// Samples that fill a gap are refused if they are older than lateTime.
	lateTime = 12 * time.Hour
	// A query uses a sample for lookback after its time.
	lookback = 4 * metric.SampleInterval
	// queryTime bounds one query.
	queryTime = 20 * time.Second
	// sampleBytes is the memory that the query engine needs for one sample.
	sampleBytes = 16
)

// Stores are the open databases.
type Stores struct {
	cfg     Config
	log     *slog.Logger
	metrics *tsdb.DB
	engine  *promql.Engine
	parser  parser.Parser
	sources *sources
	logs    *lines
	audit   *lines
	// input is the reused buffer of Write.
	input struct {
		mu   sync.Mutex
		data bytes.Buffer
	}
	// setMemoryLimit sets the soft limit of the process; nil unless the stores have the process to themselves.
	setMemoryLimit func(int64) int64
}

// Open opens or makes the databases in cfg.Dir. It must run in a process of its own.
func Open(cfg Config) (*Stores, error) {
	if err := setFlags(cfg); err != nil {
		return nil, err
	}
	s := &Stores{cfg: cfg, log: cfg.Logger, parser: parser.NewParser(parser.Options{}), sources: newSources()}
	dir := filepath.Join(cfg.Dir, "metrics")
	if err := setDamagedAside(dir, s.log); err != nil {
		return nil, err
	}
	s.tidy(time.Now())
	db, err := tsdb.Open(dir, s.log, nil, metricsOptions(s.cfg), nil)
	if err != nil {
		return nil, fmt.Errorf("open the metrics in %s: %w", dir, err)
	}
	s.metrics = db
	s.engine = promql.NewEngine(promql.EngineOpts{
		Logger:               s.log,
		MaxSamples:           int(cfg.MemoryBytes / 2 / sampleBytes),
		Timeout:              queryTime,
		LookbackDelta:        lookback,
		EnableAtModifier:     true,
		EnableNegativeOffset: true,
		Parser:               s.parser,
	})
	s.openLogs()
	return s, nil
}

// setFlags sets the log database's options, which it reads from the global flag set.
func setFlags(cfg Config) error {
	for name, value := range map[string]string{
		"memory.allowedBytes": strconv.FormatInt(cfg.MemoryBytes/4, 10),
		"loggerLevel":         "WARN",
	} {
		if err := flag.Set(name, value); err != nil {
			return fmt.Errorf("set flag %s: %w", name, err)
		}
	}
	return flag.CommandLine.Parse(nil)
}

// metricsOptions returns options for a small database. The defaults are meant for millions of series.
func metricsOptions(cfg Config) *tsdb.Options {
	o := tsdb.DefaultOptions()
	o.RetentionDuration = cfg.Retention.Milliseconds()
	o.MaxBytes = cfg.MetricsBytes
	o.MinBlockDuration = blockTime.Milliseconds()
	o.MaxBlockDuration = 27 * o.MinBlockDuration // three times three times three blocks
	o.WALCompression = compression.Snappy
	o.WALSegmentSize = 8 << 20
	o.StripeSize = 512
	o.HeadChunksWriteBufferSize = 64 << 10
	o.OutOfOrderTimeWindow = lateTime.Milliseconds()
	o.IsolationDisabled = true // a query may see half a batch, and each series needs less memory
	return o
}

// Close closes the databases. No query may run any more.
func (s *Stores) Close() error {
	s.logs.close()
	s.audit.close()
	return s.metrics.Close()
}

// isLate reports whether a sample was rejected as a duplicate or as too old.
func isLate(err error) bool {
	return errors.Is(err, storage.ErrDuplicateSampleForTimestamp) || errors.Is(err, storage.ErrOutOfOrderSample) ||
		errors.Is(err, storage.ErrTooOldSample) || errors.Is(err, storage.ErrOutOfBounds)
}
