package services

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// Plan is the size of a service. A database's settings follow its memory, which its host reserves.
type Plan struct {
	Name        string
	MemoryBytes int64
	// Connections is the connection limit; 0 means the default for the memory. See Recipe.WithConnections.
	Connections int
}

// DefaultPlan is the plan of a service for which none is chosen.
const DefaultPlan = "small"

var plans = []Plan{
	{Name: "tiny", MemoryBytes: 128 << 20},
	{Name: DefaultPlan, MemoryBytes: 512 << 20},
	{Name: "medium", MemoryBytes: 2 << 30},
	{Name: "large", MemoryBytes: 8 << 30},
	{Name: "huge", MemoryBytes: 32 << 30},
}

func (p Plan) String() string { return p.Describe().Display }

// Describe names the plan and its memory: "small (512 MiB)".
func (p Plan) Describe() format.Value {
	text := fmt.Sprintf("%s (%d M", p.Name, p.MemoryBytes>>20)
	if p.MemoryBytes >= 1<<30 {
		text = fmt.Sprintf("%s (%d G", p.Name, p.MemoryBytes>>30)
	}
	return format.Reworded(text+"iB)", text+"B)")
}

// FillTime returns the time that a database needs to fill the plan's memory, at 50 MB a second. A database that accepts
// connections while it loads more data than fits must stay up this long, or it reverts to its earlier plan.
func (p Plan) FillTime() time.Duration { return time.Duration(1+p.MemoryBytes/(50<<20)) * time.Second }

// Plans lists all plans for a message.
func Plans() string {
	var all []string
	for _, p := range plans {
		all = append(all, p.String())
	}
	return strings.Join(all, ", ")
}

// FindPlan returns the named plan; "" means DefaultPlan. An unknown name is an error of KindInvalid.
func FindPlan(name string) (Plan, error) {
	for _, p := range plans {
		if p.Name == cmp.Or(name, DefaultPlan) {
			return p, nil
		}
	}
	return Plan{}, cluster.Invalid("plan", "unknown plan").WithHint("choose one of: " + Plans())
}

// PlanOf returns the plan with which a release of a service runs.
func PlanOf(s cluster.Service, release *cluster.Release) Plan {
	process := release.Processes[s.Process()]
	plan := Plan{Name: "other", MemoryBytes: process.MemoryBytes}
	if i := slices.IndexFunc(plans, func(p Plan) bool { return p.MemoryBytes == process.MemoryBytes }); i >= 0 {
		plan = plans[i]
	}
	plan.Connections, _ = strconv.Atoi(option(process, connectionsOption)) // 0 without the option
	return plan
}

// AllPlans returns the plans, the smallest first.
func AllPlans() []Plan { return slices.Clone(plans) }

// SmallestPlan returns the name of the first plan in which a kind fits.
func SmallestPlan(kind string) string {
	if r, err := Find(kind); err == nil && r.SmallestPlan != "" {
		return r.SmallestPlan
	}
	return plans[0].Name
}

// FindPlan is like the function FindPlan, but it also refuses a plan that is too small for the kind.
func (r *Recipe) FindPlan(name string) (Plan, error) {
	plan, err := FindPlan(name)
	if least := r.Plans()[0]; err == nil && plan.MemoryBytes < least.MemoryBytes {
		return Plan{}, cluster.Invalid("plan", "plan %s is too small for %s", plan, Title(r.Kind)).
			WithHint("choose " + least.Name + " or a larger plan")
	}
	return plan, err
}

// Plans returns the plans in which the kind fits, the smallest first.
func (r *Recipe) Plans() []Plan {
	return slices.Clone(plans[slices.IndexFunc(plans, func(p Plan) bool { return p.Name == SmallestPlan(r.Kind) }):])
}

// Size returns a process that takes as much room as a database with the plan.
func (p Plan) Size() *cluster.Process {
	return &cluster.Process{MemoryBytes: p.MemoryBytes, CPUMilli: cluster.DefaultCPUMilli}
}
