package chart

import (
	"fmt"
	"strings"
	"time"

	"paas/cluster"
)

// Tick is a label on the time axis. The browser formats At in its own time zone, with the precision that Form
// selects.
type Tick struct{ X, Anchor, Text, At, Form string }

// Mark is a release on the time axis. Its label is omitted where the label of a newer release leaves no room.
type Mark struct{ X, Text, Class string }

// markWidth is the width of a mark's label, as a percentage of a narrow chart.
const markWidth = 15.0

// MarksOf places the releases, which come newest first.
func MarksOf(all []cluster.Release, t Axis) []Mark {
	var out []Mark
	free := 100.0 + markWidth/2 // labels may be placed left of it
	for _, r := range all {
		if r.CreatedAt.Before(t.Start) {
			break
		}
		x := min(100, float64(r.CreatedAt.Sub(t.Start))/float64(t.End().Sub(t.Start))*100)
		m := Mark{X: Coordinate(x) + "%"}
		text := r.Version.String()
		if r.State == cluster.ReleaseFailed {
			m.Class, text = " fail", text+" ✕"
		}
		if x+markWidth/2 <= free {
			m.Text, free = text, x-markWidth/2
		}
		out = append(out, m)
	}
	return out
}

// Axis places the values of a chart.
type Axis struct {
	Start  time.Time
	Step   time.Duration
	Points int
}

// AxisOf covers the last d with about sixty values.
func AxisOf(now time.Time, d time.Duration) Axis {
	step := max(15*time.Second, (d / 60).Truncate(time.Second))
	n := int(d/step) + 1
	return Axis{now.Add(-d).Truncate(step), step, n}
}

// End returns the time of the last value.
func (t Axis) End() time.Time { return t.Start.Add(time.Duration(t.Points-1) * t.Step) }

// Window substitutes the rate window for WINDOW in a query.
func (t Axis) Window(query string) string {
	return strings.ReplaceAll(query, "WINDOW", fmt.Sprintf("%ds", int(max(2*time.Minute, 2*t.Step).Seconds())))
}
