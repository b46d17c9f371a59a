package disk

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
)

// folder is a part of the data directory.
type folder struct{ prefix, kind, cleanup string }

// folders classifies files by their first match. Logs come first.
var folders = []folder{
	{"telemetry/logs/", "logs", "oldest first, at the quota or at 85% disk usage"},
	{"telemetry/", "metrics and audit log", "after 30 days, and after 1 year"},
	{"registry/", "release images", "--free --keep-releases N; an app keeps 20"},
	{"backups/", "backups", "after 7 days, or the setting backup-days"},
	{"git/", "git repositories", "with their app"},
	{"builds/", "build logs", "--free, except the last 5 of each app"},
	{"", "state and other files", "automatic"},
}

// measure returns the usage of this server's disks.
func (m *Manager) measure(ctx context.Context) *api.DiskUsage {
	usage := &api.DiskUsage{Space: m.spaces()}
	owned := sizes{archives: map[cluster.ArchiveID]int64{}}
	for _, f := range folders {
		usage.Uses = append(usage.Uses, api.DiskUse{Kind: f.kind, Cleanup: f.cleanup})
	}
	_ = fs.WalkDir(os.DirFS(m.config.Dir), ".", func(path string, d fs.DirEntry, err error) error { // only ctx ends it
		if err != nil || d.IsDir() { // files vanish at any time
			return ctx.Err()
		}
		if info, err := d.Info(); err == nil {
			i := slices.IndexFunc(folders, func(f folder) bool { return strings.HasPrefix(path, f.prefix) })
			bytes := min(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*512) // it may be sparse
			usage.Uses[i].Bytes += bytes
			if inside, ok := strings.CutPrefix(path, "backups/"); ok {
				id, _, _ := strings.Cut(inside, "/")
				owned.archives[cluster.ArchiveID(id)] += bytes
			}
		}
		return nil
	})
	var logsErr error
	owned.logs, logsErr = m.logSizes(ctx, usage.Uses[0].Bytes)
	if m.config.Engine != nil {
		e, err := m.engineUsage(ctx)
		usage.Problem = control.FailureText(err)
		if err == nil {
			owned.engine = e
			usage.Uses = append(usage.Uses,
				api.DiskUse{Kind: "Docker images", Bytes: e.ImageBytes, Cleanup: "--free, for those of earlier releases"},
				api.DiskUse{Kind: "build cache", Bytes: e.CacheBytes, Cleanup: "--free; for other builds: docker builder prune"},
				api.DiskUse{Kind: "container files", Bytes: e.ContainerBytes, Cleanup: containerCleanup},
				api.DiskUse{Kind: "volumes", Bytes: e.VolumeBytes, Cleanup: volumeCleanup})
		}
	}
	if logsErr != nil && usage.Problem == "" {
		usage.Problem = "logs are not divided by app, because the log store did not respond in time"
	}
	st := m.Store.State()
	usage.Apps, usage.Replicas = owned.byApp(st, m.Self), owned.largestReplicas(st, m.Self)
	usage.Volumes = owned.volumesOn(st, m.Self)
	sortUses(usage.Uses)
	return usage
}

// engineUsage uses the result of a measurement that it had to wait for, because one can take minutes.
func (m *Manager) engineUsage(ctx context.Context) (builder.EngineUsage, error) {
	asked := time.Now()
	m.engine.Lock()
	defer m.engine.Unlock()
	if m.measuredAt.After(asked) {
		return m.measured, nil
	}
	usage, err := m.config.Engine.EngineUsage(ctx)
	if err == nil {
		m.measured, m.measuredAt = usage, time.Now()
	}
	return usage, err
}

func sortUses(all []api.DiskUse) {
	slices.SortStableFunc(all, func(a, b api.DiskUse) int { return cmp.Compare(b.Bytes, a.Bytes) })
}

// The ways in which the data of replicas is deleted, on servers and agents.
const containerCleanup, volumeCleanup = "with their replica", "only by you; see: paas volumes --all"

// spaces returns this server's file systems with their present free space, because its agent's report may be 2 s old.
func (m *Manager) spaces() []cluster.Space {
	all := slices.Clone(m.config.Spaces(m.Self))
	for i := range all {
		var now syscall.Statfs_t
		if s := &all[i]; syscall.Statfs(s.Path, &now) == nil {
			s.FreeBytes, s.FreeFiles = int64(now.Bavail)*now.Bsize, int64(now.Ffree)
			s.Level = s.Judge(s.Level)
		}
	}
	return all
}

func freeBytes(all []cluster.Space) (sum int64) {
	for _, s := range all {
		sum += s.FreeBytes
	}
	return sum
}
