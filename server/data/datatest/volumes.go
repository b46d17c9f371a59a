package datatest

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api/increment"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// serveVolume treats the content of a volume both as its archive and as its only file. Existing directories named missing
// cannot be mounted.
func (n *Node) serveVolume(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) error {
	id := in.Volume.Volume
	switch {
	case in.Check && strings.HasSuffix(in.Volume.Location.Directory, "/missing"):
		return cluster.Conflict("volume_location", "the directory cannot be mounted").Because("it does not exist")
	case in.Check:
		return nil
	case in.Volume.Fresh:
		return n.fill(ctx, in, t)
	case in.Increment:
		return sendIncrement(ctx, t, n.Read(id))
	case in.Files != nil && in.Files.Action == mesh.FilesList:
		return write(ctx, t, fmt.Sprintf(`{"files": [{"name": "file", "type": "file", "bytes": %d}]}`, len(n.Read(id))))
	case in.Files != nil && in.Files.Action == mesh.FilesWrite:
		return n.receive(ctx, id, t)
	}
	return n.send(ctx, in, t)
}

// send reads a volume. The first pass of a move is empty, as if all files changed afterwards.
func (n *Node) send(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) error {
	if in.Move {
		if err := n.waitWhile(ctx, func(f Faults) bool { return f.SlowFirstPass }); err != nil {
			return err
		}
		if err := mesh.AwaitFinalPass(ctx, t); err != nil {
			return err
		}
	}
	for part := range slices.Chunk([]byte(n.Read(in.Volume.Volume)), 32<<10) {
		if err := wait.Sleep(ctx, n.currentFaults().Pace); err != nil {
			return err
		}
		if err := write(ctx, t, string(part)); err != nil {
			return err
		}
	}
	return nil
}

// fill creates a volume with the input. Like an agent, it refuses one that has data.
func (n *Node) fill(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) error {
	id := in.Volume.Volume
	if n.Read(id) != "" {
		return cluster.Conflict("data_backup", "the volume is not empty")
	}
	n.locked(func() { n.create(in.App, in.Volume) })
	n.Write(id, "a part")
	if err := n.receive(ctx, id, t); err != nil || in.Files == nil {
		return err
	}
	return write(ctx, t, fmt.Sprintf(`{"Files": 1, "Bytes": %d}`, len(n.Read(id))))
}

func (n *Node) receive(ctx context.Context, id cluster.VolumeID, t mesh.Terminal) error {
	content, err := io.ReadAll(mesh.MoveInput(ctx, t, func() error { return nil }))
	if err != nil {
		return err
	}
	if err := n.waitWhile(ctx, func(f Faults) bool { return f.SlowWrites }); err != nil {
		return err
	}
	if n.currentFaults().Full {
		return cluster.Conflict("data_backup", "the disk is full")
	}
	n.Write(id, string(content))
	return nil
}

func (n *Node) waitWhile(ctx context.Context, has func(Faults) bool) error {
	for has(n.currentFaults()) {
		if err := wait.Sleep(ctx, 500*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// sendIncrement sends content as the only entry of an incremental backup.
func sendIncrement(ctx context.Context, t mesh.Terminal, content string) error {
	known, next, err := increment.ReadKeys(mesh.Input(ctx, t))
	var out strings.Builder
	w, sum := bufio.NewWriter(&out), sha256.Sum256([]byte(content))
	number, stored := known[increment.Key(sum[:])]
	if !stored {
		number = next
		err = errors.Join(err, increment.Write(w, increment.Record{Kind: increment.Entry, N: int64(len(content)), Key: increment.Key(sum[:])}),
			ErrorOf(w.WriteString(content)))
	}
	err = errors.Join(err, increment.Write(w, increment.Record{Kind: increment.Use, M: int64(number), N: 1}),
		increment.Write(w, increment.Record{Kind: increment.End}), w.Flush())
	if err != nil {
		return err
	}
	return write(ctx, t, out.String())
}
