package cluster

import (
	"slices"
	"strings"

	"paas/cluster/radix"
)

// routineActions begin the actions of events that change nothing that a restore needs.
var routineActions = []string{"alert.fires", "alert.ended", "autoscale.changed", "backup.created", "backup.failed",
	"backup.forked", "backup.gap", "backup.rehearsed", "backup.revealed", "build.", "config.revealed", "data.cancelled", "data.queried", "data.read",
	"disk.", "exec.",
	"files.", "instance.", "node.down", "node.restarting", "node.up",
	"port.", "run.", "service.revealed", "token.expired", "user.login",
	"user.wrongcode"}

// isEdit reports whether e describes a change that a restore needs. So a new kind of record needs no code here.
func (e *Event) isEdit() bool {
	return !slices.ContainsFunc(routineActions, func(prefix string) bool { return strings.HasPrefix(e.Action, prefix) })
}

// recordEdit keeps the index of an edit, which outlasts its event. It does nothing below LevelStoredFacts.
func (d *Draft) recordEdit(e *Event) {
	if d.s.Supports(LevelStoredFacts) && e.isEdit() {
		d.s.lastEdit = e.Index
	}
}

// LastEdit returns the Raft index of the last change that users can see and a restore needs, or 0.
func (s *State) LastEdit() uint64 {
	if s.lastEdit != 0 {
		return s.lastEdit
	}
	var index uint64
	for e := range radix.Values(s.events) { // older versions recorded it only in an event
		if e.isEdit() {
			index = e.Index
		}
	}
	return index
}
