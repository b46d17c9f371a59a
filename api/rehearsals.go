package api

import (
	"fmt"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// RehearsalMode turns a deployment into a rehearsal: the release is tried on copies of the app's databases, and nothing
// is released. The zero value asks for none.
type RehearsalMode string

const (
	// RehearseIsolated allows connections only to the copies, unless the release's settings allow others.
	RehearseIsolated RehearsalMode = "isolated"
	// RehearseOutbound allows outside connections.
	RehearseOutbound RehearsalMode = "outbound"
)

// Validate returns a KindInvalid error for an unknown mode.
func (m RehearsalMode) Validate() error {
	if m != "" && m != RehearseIsolated && m != RehearseOutbound {
		return cluster.Invalid("rehearse", "unknown rehearsal mode %s", cluster.Quote(string(m))).
			Because("it must be %s or %s", RehearseIsolated, RehearseOutbound)
	}
	return nil
}

// RehearsalResult describes a rehearsal that has passed.
type RehearsalResult struct {
	Databases   []cluster.AppName `json:"databases" doc:"The databases that were copied"`
	CommandTook *time.Duration    `json:"command_took_ns,omitempty" doc:"Duration of the release command, if there is one"`
	// Locks has the longest exclusive lock of each Postgres database, and a lock against writes if that was longer.
	Locks []TableLock `json:"locks,omitempty" doc:"The longest first"`
	// LostRows covers Postgres, MySQL and MariaDB.
	LostRows []RowLoss `json:"lost_rows,omitempty" doc:"The tables that have fewer rows after the migration, the largest loss first"`
	// NewChecked and CurrentChecked are set if that release ran, and has passed its health check.
	NewChecked     bool `json:"new_checked"`
	CurrentChecked bool `json:"current_checked"`
}

// Summary returns the result as a sentence.
func (r *RehearsalResult) Summary() string {
	parts := []string{"the rehearsal passed"}
	if r.CommandTook != nil {
		parts = append(parts, "the release command took "+format.Elapsed(*r.CommandTook))
	}
	if len(r.Locks) > 0 {
		parts = append(parts, r.Locks[0].String())
	}
	if n := len(r.LostRows); n == 1 {
		parts = append(parts, r.LostRows[0].String())
	} else if n > 1 {
		parts = append(parts, fmt.Sprintf("%s, and %s lost rows", r.LostRows[0], format.Count(n-1, "other table")))
	}
	return strings.Join(parts, "; ")
}

// RowLoss has the rows of a table before and after a migration.
type RowLoss struct {
	Database cluster.AppName `json:"database"`
	Table    string          `json:"table"`
	Before   int64           `json:"before"`
	After    int64           `json:"after"`
	Gone     bool            `json:"gone,omitempty" doc:"The table was dropped or renamed"`
}

func (l RowLoss) String() string {
	rows := format.Count(int(l.Before), "row")
	if l.Gone {
		return fmt.Sprintf("table %s of %s was dropped or renamed with its %s", l.Table, l.Database, rows)
	}
	return fmt.Sprintf("table %s of %s lost %d of its %s", l.Table, l.Database, l.Before-l.After, rows)
}

// TableLock is the time for which one transaction has kept others from using a table.
type TableLock struct {
	Database cluster.AppName `json:"database"`
	Table    string          `json:"table"`
	Held     time.Duration   `json:"held_ns"`
	// Exclusive is set if the lock blocks reads as well as writes.
	Exclusive bool `json:"exclusive"`
}

func (l TableLock) String() string {
	blocked := "writes"
	if l.Exclusive {
		blocked = "reads and writes"
	}
	return fmt.Sprintf("table %s of %s was locked against %s for %s", l.Table, l.Database, blocked, format.Elapsed(l.Held))
}

func (s TaskStep) rehearses() bool {
	return s.Git != nil && s.Git.Rehearse != "" || s.Image != nil && s.Image.Rehearse != "" ||
		s.Promote != nil && s.Promote.Rehearse != ""
}
