package servertest

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/services"
)

// StubUpgrades fakes the scripts of a major upgrade for databases with one table. The zero value is ready.
type StubUpgrades struct {
	mu sync.Mutex
	// begun has the volumes on which a copy has begun. As a standby has another volume, a failover ends the replication.
	begun, closed map[cluster.VolumeID]bool
	lostRows      int
	faults        UpgradeFaults
}

// UpgradeFaults are the faults of the databases on a disk. The zero value has none.
type UpgradeFaults struct {
	// ExtraColumn is the volume whose table has the further column note.
	ExtraColumn cluster.VolumeID
	// IdleSlots keeps the databases from receiving changes.
	IdleSlots bool
	// LockHolder is the output of services.LockHolders. While there is one, no follower catches up.
	LockHolder string
	// BusyTable keeps the rows from being compared.
	BusyTable bool
	// IncompleteBackups makes every restore exit with services.CopyIncomplete.
	IncompleteBackups bool
	// Slow is a script that takes 5 seconds.
	Slow services.Script
}

// SetFaults replaces the faults.
func (u *StubUpgrades) SetFaults(f UpgradeFaults) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.faults = f
}

func (u *StubUpgrades) currentFaults() UpgradeFaults {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.faults
}

// LoseRow makes the followers of the databases on this disk lack a row, until one of those is published again.
func (u *StubUpgrades) LoseRow() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.lostRows++
}

// script plays a script of the database in a volume, or reports false.
func (u *StubUpgrades) script(ctx context.Context, command []string, t mesh.Terminal, volume cluster.VolumeID) (code int, known bool) {
	_, script, _ := parseScript(command)
	faults := u.currentFaults()
	if script != "" && script == faults.Slow && wait.Sleep(ctx, 5*time.Second) != nil {
		return exitKilled, true
	}
	if script == services.Drain && faults.LockHolder != "" {
		return services.NotDrained, true
	}
	tables := 0
	if script == services.CompareRows {
		input, _ := io.ReadAll(mesh.Input(ctx, t)) // the caller notices missing results
		tables = strings.Count(string(input), "\n")
	}
	output, known := u.play(script, volume, tables)
	if output != "" {
		_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(output)})
	}
	return 0, known
}

func (u *StubUpgrades) play(script services.Script, volume cluster.VolumeID, tables int) (output string, known bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.begun == nil {
		u.begun, u.closed = map[cluster.VolumeID]bool{}, map[cluster.VolumeID]bool{}
	}
	switch script {
	case services.ExpectCopy:
		u.begun[volume], u.closed[volume] = true, true
	case services.Publish:
		u.begun[volume], u.lostRows = true, 0
	case services.Close, services.Open, services.Takeover:
		u.closed[volume] = script == services.Close
	case services.ReplicationStatus:
		slot := "active"
		if u.faults.IdleSlots {
			slot = "idle"
		}
		output = fmt.Sprintf(`{"failed_over": %t, "databases": [{"name": "app", "closed": %t, "slot": %q, "subscription": "enabled"}]}`,
			!u.begun[volume], u.closed[volume], slot)
	case services.DescribeServer:
		output = `{"kind": "role", "name": "app"} {"database": "app", "kind": "table", "name": "public.items", "columns": ["id"]`
		if volume == u.faults.ExtraColumn {
			output += `, "facts": "other", "column_checksums": {"note": {}}`
		}
		output += "}"
	case services.LockHolders:
		output = u.faults.LockHolder
	case services.CompareRows:
		output = strings.Repeat(fmt.Sprintln(100, 100, 100-u.lostRows, 100-u.lostRows), tables)
		if u.faults.BusyTable {
			output = strings.Repeat("busy\n", tables)
		}
	default:
		return "", false
	}
	return output, true
}
