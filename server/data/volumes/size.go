package volumes

import (
	"bytes"
	"context"
	"encoding/json"
	"path"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
)

// measureTime limits the listing of a volume, which takes a call for each directory.
const measureTime = 2 * time.Second

// checkSpace refuses a node that lacks the disk space for copies of all volumes.
func (m *Manager) checkSpace(ctx context.Context, st *cluster.State, node cluster.NodeID, all ...*cluster.Volume) error {
	var total int64
	for _, v := range all {
		size, _ := m.listedBytes(ctx, v) // only a lower bound justifies a refusal
		total += size
	}
	if missing := cluster.MissingSpace(m.spaces(node), total); missing > 0 {
		return cluster.Conflict("volume_node", "nothing was copied").Because("node %s lacks %s of disk space for %s",
			control.NodeName(st, node), format.Bytes(missing), cluster.VolumeList(cluster.VolumeNames(all))).
			WithHint(cluster.FreeSpaceAdvice)
	}
	return nil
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
