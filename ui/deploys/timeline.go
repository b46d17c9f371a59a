package deploys

import (
	"cmp"
	"slices"
	"time"

	"paas/api"
	"paas/cluster/format"
	"paas/ui/chart"
	"paas/ui/health"
	"paas/ui/web"
)

// bar is a row of the waterfall chart. Positions are percentages of the shared time axis.
type bar struct {
	Name      string
	Condition health.Condition // of a replica; "" is a phase
	Node      string
	Parts     []barSegment
	Note      string
}

// barSegment is a part of a bar.
type barSegment struct{ Class, X, Width string }

// draw builds the waterfall chart.
func (p *deployPage) draw(d *deploy, list *api.ProcessList, now time.Time) {
	begin, end := d.begun(), d.ended()
	if end.IsZero() {
		end = now
		p.Now = "100%"
	}
	whole := max(end.Sub(begin), time.Second)
	at := func(t time.Time) float64 { return min(100, max(0, float64(t.Sub(begin))/float64(whole)*100)) }
	stretch := func(class string, from, to time.Time) barSegment {
		if to.IsZero() || to.After(end) {
			to = end
		}
		return barSegment{class, chart.Coordinate(at(from)) + "%", chart.Coordinate(max(0.3, at(to)-at(from))) + "%"}
	}
	p.Axis = elapsedAxis(whole)
	if b := d.Build; b != nil {
		class, started := "", b.CreatedAt.Add(b.Waited)
		if b.FinishedAt.IsZero() {
			class = "live"
		}
		if b.Waited > 0 {
			p.Bars = append(p.Bars, bar{Name: "Queue", Parts: []barSegment{stretch("", b.CreatedAt, started)}, Note: format.Elapsed(b.Waited)})
		}
		p.Bars = append(p.Bars, bar{Name: "Build", Parts: []barSegment{stretch(class, started, b.FinishedAt)},
			Note: format.Elapsed(b.Duration(now))})
	}
	r := d.Rollout
	if r == nil {
		return
	}
	class, until := "", r.FinishedAt
	if until.IsZero() {
		class, until = "live", now
	}
	p.Bars = append(p.Bars, bar{Name: "Rollout", Parts: []barSegment{stretch(class, r.CreatedAt, r.FinishedAt)},
		Note: format.Elapsed(until.Sub(r.CreatedAt))})
	var each []bar
	for i := range list.Allocations {
		x := &list.Allocations[i]
		if x.Release != r.Release || x.CreatedAt.Before(r.CreatedAt.Add(-time.Second)) ||
			!r.FinishedAt.IsZero() && x.CreatedAt.After(r.FinishedAt) {
			continue
		}
		each = append(each, replicaBar(x, stretch))
	}
	if f := r.Failure; f != nil && f.Instance != "" { // its allocation may be gone, or stopped
		each = slices.DeleteFunc(each, func(b bar) bool { return b.Name == f.Instance })
		each = slices.Insert(each, 0, bar{Name: f.Instance, Condition: health.Broken, Note: "failed",
			Parts: []barSegment{stretch("wait", r.CreatedAt, r.FinishedAt)}})
	}
	if len(each) > web.RowsShown { // list the unhealthy ones first
		slices.SortStableFunc(each, func(a, b bar) int { return cmp.Compare(a.Condition.Urgency(), b.Condition.Urgency()) })
	}
	p.Bars, p.Replicas = append(p.Bars, each...), len(each)
}

// replicaBar returns the row of a replica. stretch positions a segment on the time axis.
func replicaBar(x *api.AllocationInfo, stretch func(class string, from, to time.Time) barSegment) bar {
	b := bar{Name: x.Instance, Condition: health.OfReplica(x), Node: x.NodeName, Note: health.ReplicaState(x)}
	if x.HealthyAt.IsZero() {
		b.Parts = []barSegment{stretch("live", x.CreatedAt, time.Time{})}
		return b
	}
	b.Parts = []barSegment{stretch("wait", x.CreatedAt, x.HealthyAt), stretch("good", x.HealthyAt, time.Time{})}
	if !x.StateUnknown() {
		b.Note = format.Elapsed(x.HealthyAt.Sub(x.CreatedAt))
	}
	return b
}

// elapsedAxis labels the thirds of a duration.
func elapsedAxis(whole time.Duration) (ticks []chart.Tick) {
	for i, share := range []float64{0, 1. / 3, 2. / 3, 1} {
		anchor := []string{"start", "middle", "middle", "end"}[i]
		ticks = append(ticks, chart.Tick{X: chart.Coordinate(share*100) + "%", Anchor: anchor,
			Text: format.Elapsed(time.Duration(share * float64(whole)))})
	}
	return ticks
}
