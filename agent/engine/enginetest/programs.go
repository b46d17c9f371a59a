package enginetest

import (
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

// Sleep returns a command that runs for an hour, on the fake and on a real engine.
func Sleep() []string { return []string{"sleep", "3600"} }

// Crash returns a command that prints "boom" and exits with code 3.
func Crash() []string { return []string{"sh", "-c", "echo boom; exit 3"} }

// IgnoreTERM returns a command that prints "deaf" and ignores SIGTERM.
func IgnoreTERM() []string {
	return []string{"sh", "-c", "trap '' TERM; echo deaf; while :; do sleep 1; done"}
}

// Succeed returns a command that exits with code 0 after a minute.
func Succeed() []string { return []string{"sleep", "60"} }

// program describes how the fake simulates a command.
type program struct {
	output      []string
	ends        bool
	after       time.Duration
	code        int
	oom         bool
	ignoresTERM bool
}

// programs returns the commands that the fake can run.
func programs() map[string]program {
	return map[string]program{
		strings.Join(Sleep(), " "):      {},
		strings.Join(Crash(), " "):      {ends: true, code: 3, output: []string{"boom"}},
		strings.Join(IgnoreTERM(), " "): {ignoresTERM: true, output: []string{"deaf"}},
		strings.Join(Succeed(), " "):    {ends: true, after: time.Minute},
		"oom":                           {ends: true, after: time.Second, code: 137, oom: true},
		"child-starves":                 {ends: true, after: time.Second, code: 3, oom: true},
		"crash-later":                   {ends: true, after: 2 * time.Minute, code: 1, output: []string{"late"}},
	}
}

// Assignment returns an assignment of the app "blog" that runs command.
func Assignment(id cluster.AllocationID, command ...string) mesh.Assignment {
	return mesh.Assignment{ID: id, App: "blog", Type: "web", Slot: 1, Release: 1, Desired: cluster.DesiredRun,
		Image: cluster.Image{Digest: "sha256:present"},
		Process: cluster.Process{Command: command, Port: 8080, Check: cluster.Check{Kind: cluster.CheckTCP},
			MemoryBytes: 64 << 20, CPUMilli: 100},
		Env: map[string]cluster.Redacted{"PORT": "8080"}}
}

// SetOf returns a set of assignments at index 1.
func SetOf(a ...mesh.Assignment) *mesh.AssignmentSet {
	return &mesh.AssignmentSet{Index: 1, Assignments: a}
}
