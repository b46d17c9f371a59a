package volumes

import (
	"bytes"
	"context"
	"encoding/json"
	"path"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/data/backups"
	"paas/services"
	"paas/store/command"
)

// measureTime limits the listing of a volume, which takes a call for each directory.
const measureTime = 2 * time.Second

// checkSpace refuses a copy whose node lacks the disk space for its backup or its sources, which may be nil. Only a lower
// bound of their size justifies that.
func (m *Manager) checkSpace(ctx context.Context, st *cluster.State, begin *command.BeginCopy, sources ...*cluster.Volume) error {
	c, refusal := begin.Copy, "nothing was copied"
	need := scheduler.Need{For: "volume " + string(c.From), On: begin.Node}
	if len(c.Volumes) > 0 {
		need.For = cluster.VolumeList(c.Volumes)
	}
	original, _ := st.Volume(begin.App, c.From) // nil if a destroyed volume is restored
	first := st.DiskForCopy(original, begin.Node, begin.Disk)
	byDisk := map[string]int64{first: 0}
	if c.Archive != "" {
		byDisk[first], refusal = m.RestoredBytes(ctx, c.Archive, c.Moment), backups.NotRestored
	}
	for i, v := range sources {
		size, _ := m.listedBytes(ctx, v) // a part of the files is a lower bound too
		if i == 0 {
			byDisk[first] += size
		} else {
			byDisk[st.DiskForCopy(v, begin.Node, "")] += size
		}
	}
	if err := m.checkOffers(st, begin.Node, byDisk, refusal); err != nil {
		return err
	}
	need.DiskBytes = byDisk[""]
	if _, short := scheduler.Admit(st, m.spaces, need); short != nil {
		return short.Refuse(cluster.Conflict("volume_node", "%s", refusal))
	}
	return nil
}

// RestoredBytes returns the least that the restore of a moment writes; 0 means unknown. A zero moment is the latest.
func (m *Manager) RestoredBytes(ctx context.Context, id cluster.ArchiveID, moment time.Time) int64 {
	size := m.backups.BackupBytes(ctx, cluster.DataPoint{Archive: id, Moment: moment})
	if x := m.Store.State().Archive(id); x != nil && x.Service != nil {
		if recipe, err := services.Find(x.Service.Kind); err != nil || !recipe.VerbatimBackup {
			return min(size, m.databases.MeasuredBytes(x.App))
		}
	}
	return size
}

// listedBytes adds up the files of v, which may be nil, or those that it could list within measureTime.
func (m *Manager) listedBytes(ctx context.Context, v *cluster.Volume) (int64, error) {
	if v == nil || !v.Written {
		return 0, nil
	}
	st := m.Store.State()
	limited, cancel := context.WithTimeout(ctx, measureTime)
	defer cancel()
	return sumFiles(func(q mesh.FilesRequest) (list mesh.VolumeDirectory, err error) {
		var out bytes.Buffer
		request := mesh.VolumeRequest{App: v.App, Volume: st.RefOf(v).Mount, Files: &q}
		if err = m.nodes.Sessions.Volume(limited, v.Node, request, &mesh.Bytes{In: bytes.NewReader(nil), Out: &out}); err == nil {
			err = json.Unmarshal(out.Bytes(), &list)
		}
		return list, err
	})
}

// VolumeBytes estimates the size of a copy of v, from its latest backup if its files cannot be listed; 0 means unknown.
func (m *Manager) VolumeBytes(ctx context.Context, v *cluster.Volume) int64 {
	size, err := m.listedBytes(ctx, v)
	if err == nil {
		return size
	}
	for x := range m.Store.State().Archives() {
		if x.App == v.App && (x.Volume == v.Name && x.EndedAt.IsZero() || x.KeptIn == v.ID && !v.Attached()) {
			size = max(size, m.backups.BackupBytes(ctx, cluster.DataPoint{Archive: x.ID}))
		}
	}
	return size
}

// sumFiles adds up the sizes of all files, or of those until an error. A list has no inodes, so files with the same size,
// time and owner are taken for hard links: an estimate that is too high would refuse a copy that fits.
func sumFiles(list func(mesh.FilesRequest) (mesh.VolumeDirectory, error)) (size int64, err error) {
	seen := map[[3]int64]bool{}
	for queue := []mesh.FilesRequest{{Action: mesh.FilesList, Path: "."}}; len(queue) > 0; queue = queue[1:] {
		q := queue[0]
		dir, err := list(q)
		if err != nil {
			return size, err
		}
		for _, f := range dir.Files {
			if f.Type == "directory" {
				queue = append(queue, mesh.FilesRequest{Action: mesh.FilesList, Path: path.Join(q.Path, f.Name)})
			} else if key := [3]int64{f.Bytes, f.Modified.UnixNano(), f.UID}; !seen[key] {
				seen[key], size = true, size+f.Bytes
			}
		}
		if q.After = dir.Next; q.After != "" {
			queue = append(queue, q)
		}
	}
	return size, nil
}
