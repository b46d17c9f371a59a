package servertest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api/increment"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/services"
)

// StubDisk holds the volumes of a StubAgent.
type StubDisk struct {
	Upgrades StubUpgrades

	mu     sync.Mutex
	Held   []cluster.HeldVolume // guarded by mu, as is the rest
	files  map[cluster.VolumeID]string
	offers []cluster.OfferStatus
	// Hang lets the next write into a volume hang after its first part, and Full lets all fail.
	Hang, Full bool
	// Pace is the time that a read takes for each 32 KiB.
	Pace time.Duration
	// Unreadable lets the backups of volumes fail, and Breaks lets them fail after their data.
	Unreadable, Breaks bool
	// Dump is the backup of a database whose volume has no files. If it is set, the scripts of services succeed.
	Dump string
}

// With runs f with the lock that guards the fields.
func (d *StubDisk) With(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

// Heartbeat reports the volumes on the disk.
func (d *StubDisk) Heartbeat() (says mesh.Heartbeat) {
	d.With(func() { says.Volumes = &mesh.VolumeReport{Held: slices.Clone(d.Held), Offers: d.offers} })
	return says
}

// Offer makes dir the node's only offer.
func (d *StubDisk) Offer(dir string) {
	d.With(func() { d.offers = []cluster.OfferStatus{{Path: dir}} })
}

// Create makes a fresh volume. Call it inside With.
func (d *StubDisk) Create(app cluster.AppName, m cluster.Mount) {
	if m.Fresh && (cluster.VolumeRef{App: app, Mount: m}).Find(d.Held) < 0 {
		d.Held = append(d.Held, cluster.HeldVolume{ID: m.Volume, App: app, Name: m.Name, Born: m.Born, Content: cluster.ContentData})
	}
}

// follow creates and removes volumes as a set demands.
func (d *StubDisk) follow(set *mesh.AssignmentSet) (gone []cluster.VolumeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range set.Assignments {
		for _, m := range a.Mounts {
			d.Create(a.App, m)
		}
	}
	for _, ref := range set.DestroyedRefs {
		if i := ref.Find(d.Held); i >= 0 {
			d.Held = slices.Delete(d.Held, i, i+1)
		}
	}
	return set.Destroyed
}

// Read returns the content of a volume.
func (d *StubDisk) Read(id cluster.VolumeID) (files string) {
	d.With(func() { files = d.files[id] })
	return files
}

// Write replaces the content of a volume.
func (d *StubDisk) Write(id cluster.VolumeID, files string) {
	d.With(func() {
		if d.files == nil {
			d.files = map[cluster.VolumeID]string{}
		}
		d.files[id] = files
	})
}

// copy reads or fills a volume. Like an agent, it fills only an empty one.
func (d *StubDisk) copy(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) (int, error) {
	if in.Check && strings.HasSuffix(in.Volume.Location.Directory, "/missing") {
		return 0, cluster.Conflict("volume_location", "the directory cannot be mounted").Because("it does not exist")
	} else if in.Check {
		return 0, nil
	}
	id := in.Volume.Volume
	var unreadable bool
	d.With(func() { unreadable = d.Unreadable })
	if unreadable {
		return 0, cluster.Conflict("data_backup", "the disk cannot be read")
	}
	if in.Files != nil && in.Files.Action != mesh.FilesImport {
		return 0, d.file(ctx, in, t)
	}
	if !in.Volume.Fresh {
		if in.Move {
			if err := mesh.AwaitFinalPass(ctx, t); err != nil { // the first pass sends nothing, as if all files changed afterwards
				return 0, err
			}
		}
		var err error
		content := []byte(cmp.Or(d.Read(id), "nothing"))
		if in.Increment {
			content, err = asIncrement(mesh.Input(ctx, t), content)
		}
		var pace time.Duration
		d.With(func() { pace = d.Pace })
		for part := range slices.Chunk(content, 32<<10) {
			if err == nil && pace > 0 {
				err = wait.Sleep(ctx, pace)
			}
			if err == nil {
				err = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: part})
			}
		}
		d.With(func() { unreadable = d.Breaks })
		if unreadable {
			err = cluster.Conflict("data_backup", "the disk cannot be read")
		}
		return 0, err
	}
	if d.Read(id) != "" {
		return 0, cluster.Conflict("data_backup", "the volume is not empty")
	}
	d.Write(id, "a part")
	var hang, full bool
	d.With(func() { d.Create(in.App, in.Volume); hang, full, d.Hang = d.Hang, d.Full, false })
	if full {
		return 0, cluster.Conflict("data_backup", "the disk is full")
	}
	files, err := io.ReadAll(mesh.MoveInput(ctx, t, func() error { return nil }))
	if hang {
		<-ctx.Done()
		return 0, cluster.Errorf(cluster.KindUnavailable, "session", "the session ended")
	}
	d.Write(id, string(files))
	if err == nil && in.Files != nil {
		err = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: fmt.Appendf(nil, `{"Files": 1, "Bytes": %d}`, len(files))})
	}
	return 0, err
}

// file treats the content of a volume as its only file.
func (d *StubDisk) file(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) error {
	out := d.Read(in.Volume.Volume)
	switch in.Files.Action {
	case mesh.FilesList:
		out = fmt.Sprintf(`{"files": [{"name": %q, "type": "file", "bytes": %d}]}`, in.Files.Path, len(out))
	case mesh.FilesWrite:
		content, err := io.ReadAll(mesh.Input(ctx, t))
		if err == nil {
			d.Write(in.Volume.Volume, string(content))
		}
		return err
	}
	return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(out)})
}

// script plays any script of a service, if Dump is set. Its result is the time.
func (d *StubDisk) script(ctx context.Context, t mesh.Terminal, volume cluster.VolumeID) (played bool) {
	var dump string
	d.With(func() { dump = d.Dump })
	if dump == "" {
		return false
	}
	_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(cmp.Or(d.Read(volume), dump))})
	_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: fmt.Appendln(nil, services.ResultMark, time.Now().UnixMilli())})
	return true
}

// asIncrement plays a node whose volume is a single entry.
func asIncrement(keys io.Reader, content []byte) ([]byte, error) {
	var out bytes.Buffer
	known, next, err := increment.ReadKeys(keys)
	w, sum := bufio.NewWriter(&out), sha256.Sum256(content)
	number, ok := known[increment.Key(sum[:])]
	if !ok {
		number = next
		_ = increment.Write(w, increment.Record{Kind: increment.Entry, N: int64(len(content)), Key: increment.Key(sum[:])})
		_, _ = w.Write(content)
	}
	err = errors.Join(err, increment.Write(w, increment.Record{Kind: increment.Use, M: int64(number), N: 1}),
		increment.Write(w, increment.Record{Kind: increment.End}), w.Flush())
	return out.Bytes(), err
}
