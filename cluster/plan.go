package cluster

import (
	"time"
)

// Placement asks for a new allocation. The store gives it its ID.
type Placement struct {
	App        AppName        `json:"app"`
	Type       ProcessType    `json:"type"`
	Slot       int            `json:"slot"`
	Attempt    int            `json:"attempt"`
	Release    ReleaseVersion `json:"release"`
	Generation uint64         `json:"generation"`
	Node       NodeID         `json:"node"`
	// Moves is the allocation that the new one is to take the place of, for the sake of
	// the spread: it is dropped if that one does not run any more.
	Moves AllocationID `json:"moves,omitempty"`
	// ExpectedBytes is that of the Allocation.
	ExpectedBytes int64 `json:"expected_bytes,omitempty"`
	// Overbooks lets the allocation have the place of its predecessor, although the node lacks the capacity.
	Overbooks bool `json:"overbooks,omitempty"`
}

// DeploymentUpdate moves a deployment forward. A zero State records progress only.
type DeploymentUpdate struct {
	ID      DeploymentID    `json:"id"`
	State   DeploymentState `json:"state"`
	Failure *Failure        `json:"failure,omitempty"`
	// Canary moves the deployment's canary on, and nothing else; Verdict says why it ends.
	Canary  CanaryStep `json:"canary,omitempty"`
	Verdict string     `json:"verdict,omitempty"`
}

// Unplaced is a replica that fits nowhere, and why, filter by filter.
type Unplaced struct {
	App     AppName     `json:"app"`
	Type    ProcessType `json:"type"`
	Slot    int         `json:"slot"`
	Reasons []string    `json:"reasons"` // "node-1 (zone a): 128 MiB free, needs 256 MiB"
	// Summary is Reasons without the nodes that are down, and with one line for the zone rule.
	Summary []string `json:"-" cbor:"-"`
}

// Plan is what the scheduler wants changed. It is data: the store commits it as
// one command, checks that it still fits, and rejects what does not.
type Plan struct {
	// Index is the state's index that the plan was computed from.
	Index       uint64             `json:"index"`
	Place       []Placement        `json:"place,omitempty"`
	Drain       []AllocationID     `json:"drain,omitempty"`  // run → drain
	Stop        []AllocationID     `json:"stop,omitempty"`   // run or drain → stop
	Forget      []AllocationID     `json:"forget,omitempty"` // terminal and desired stop: drop from the state
	Deployments []DeploymentUpdate `json:"deployments,omitempty"`
	// Relapses are deployments that succeeded and whose release does not stay up, see
	// State.OnTrial. Each has the State DeploymentFailed.
	Relapses []DeploymentUpdate `json:"relapses,omitempty"`
	// RemoveApps lists apps being destroyed that have nothing left.
	RemoveApps []AppName `json:"remove_apps,omitempty"`
	// Finish lists the runs whose result is to be recorded, and Fires the due times of jobs.
	Finish []AllocationID `json:"finish,omitempty"`
	Fires  []Fire         `json:"fires,omitempty"`
	// Cuts describes those of Stop that have open requests. It needs LevelHangs, as Hangs does.
	Cuts  []Cut        `json:"cuts,omitempty"`
	Hangs []HangUpdate `json:"hangs,omitempty"`

	// Unplaced and Next are for the caller and never committed.
	Unplaced []Unplaced `json:"-" cbor:"-"`
	// Next is when the plan must be computed again even if nothing changes; zero
	// means never.
	Next time.Time `json:"-" cbor:"-"`
}

// Empty reports whether committing p would change nothing.
func (p *Plan) Empty() bool {
	return len(p.Place) == 0 && len(p.Drain) == 0 && len(p.Stop) == 0 && len(p.Forget) == 0 &&
		len(p.Deployments) == 0 && len(p.Relapses) == 0 && len(p.RemoveApps) == 0 && len(p.Finish)+len(p.Fires)+len(p.Hangs) == 0
}
