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
	// CPUMilli is the CPU reservation, which is also the weight; 0 means none, and the default weight.
	CPUMilli int64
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
	if p.IsCustom() {
		return format.Same(format.Memory(p.MemoryBytes))
	}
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

// FindPlan returns the named plan; "" means DefaultPlan. A memory size such as 768M is a name too. An unknown name
// is an error of KindInvalid.
func FindPlan(name string) (Plan, error) {
	for _, p := range plans {
		if p.Name == cmp.Or(name, DefaultPlan) {
			return p, nil
		}
	}
	if bytes, ok := cluster.ParseBytes(name); ok {
		if bytes < plans[0].MemoryBytes || bytes > maxPlanBytes {
			return Plan{}, cluster.Invalid("plan", "a database cannot have %s of memory", name).
				Because("the range is %s to %s", format.Memory(plans[0].MemoryBytes), format.Memory(maxPlanBytes)).
				WithFlags("for example", "plan=768M")
		}
		return PlanWith(bytes), nil
	}
	return Plan{}, cluster.Invalid("plan", "unknown plan").WithHint("choose one of: " + Plans() + ", or a size such as 768M")
}

// maxPlanBytes is the same limit as that of an app's memory.
const maxPlanBytes = 4 << 40

// PlanWith returns the plan with an amount of memory, rounded down to MiB. Its size is its name unless it has another.
func PlanWith(memoryBytes int64) Plan {
	mib := memoryBytes >> 20
	if i := slices.IndexFunc(plans, func(p Plan) bool { return p.MemoryBytes>>20 == mib }); i >= 0 {
		return plans[i]
	}
	if mib%1024 == 0 {
		return Plan{Name: fmt.Sprintf("%dG", mib>>10), MemoryBytes: mib << 20}
	}
	return Plan{Name: fmt.Sprintf("%dM", mib), MemoryBytes: mib << 20}
}

// IsCustom reports whether p is named by its size.
func (p Plan) IsCustom() bool {
	_, isSize := cluster.ParseBytes(p.Name)
	return isSize
}

// PlanOf returns the plan with which a release of a service runs.
func PlanOf(s cluster.Service, release *cluster.Release) Plan {
	process := release.Processes[s.Process()]
	plan := Plan{Name: "other", MemoryBytes: process.MemoryBytes}
	if process.MemoryBytes >= plans[0].MemoryBytes {
		plan = PlanWith(process.MemoryBytes)
	}
	if process.CPUReserved {
		plan.CPUMilli = process.CPUMilli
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
	return &cluster.Process{MemoryBytes: p.MemoryBytes, CPUMilli: cmp.Or(p.CPUMilli, cluster.DefaultCPUMilli),
		CPUReserved: p.CPUMilli != 0}
}
