package ui

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"rsc.io/qr"

	"paas/api"
)

// sparkWidth and sparkHeight are the coordinates of small charts; the style sheet stretches
// them.
const sparkWidth, sparkHeight = 72, 20

// spark is a small chart: the path of its line, and of the area below it.
type spark struct{ Line, Area string }

// sparkOf draws values on a scale from 0 to top, or to the highest value if that is more. Gaps repeat the previous
// value.
func sparkOf(values []float64, top float64) spark {
	if len(values) < 2 {
		return spark{}
	}
	for _, v := range values {
		if v > top { // false for NaN
			top = v
		}
	}
	line, area := pathOf(values, top, sparkWidth, sparkHeight)
	return spark{Line: line, Area: area}
}

// pathOf returns the SVG paths of a line and of the area below it, with 0 at the bottom. Both start at the first value.
func pathOf(values []float64, top, width, height float64) (line, area string) {
	first := slices.IndexFunc(values, func(v float64) bool { return !math.IsNaN(v) })
	if first < 0 {
		return "", ""
	}
	var b strings.Builder
	last := 0.0
	x := func(i int) string { return coordinate(float64(i) / float64(len(values)-1) * width) }
	for i, v := range values {
		if i < first {
			continue
		}
		if math.IsNaN(v) {
			v = last
		}
		last = v
		y := height
		if top > 0 {
			y = height - 1 - v/top*(height-2)
		}
		b.WriteString(map[bool]string{true: "M", false: "L"}[i == first])
		b.WriteString(x(i))
		b.WriteByte(' ')
		b.WriteString(coordinate(y))
	}
	line, bottom := b.String(), coordinate(height)
	return line, line + "L" + x(len(values)-1) + " " + bottom + "L" + x(first) + " " + bottom + "Z"
}

func coordinate(v float64) string {
	return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
}

// valuesOf resamples a series to n regular steps. Steps without data are NaN.
func valuesOf(s api.Series, start time.Time, step time.Duration, n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = math.NaN()
	}
	for _, p := range s.Points {
		if i := int(math.Round(float64(p.At.Sub(start)) / float64(step))); i >= 0 && i < n {
			out[i] = p.Value
		}
	}
	return out
}

const (
	// chartTop and chartBottom bound the plot area in the drawing's coordinates.
	chartTop, chartBottom = 20, 132
)

// chart is a line chart with its axes. Horizontal positions are percentages, so that the line stretches while the text
// keeps its size.
type chart struct {
	Title, Now, Summary string
	Class               string // CSS class of the line
	Line, Area          string
	Levels              []gridLine
	Times               []timeTick
	Marks               []mark
}

// gridLine is a horizontal line of the scale.
type gridLine struct {
	Y    string
	Text string
}

// timeTick is a label on the time axis. The browser formats At in its own time zone, with the precision that Form
// selects.
type timeTick struct{ X, Anchor, Text, At, Form string }

// chartOf draws the first of the series.
func chartOf(title, unit, class string, all []api.Series, t timeAxis) chart {
	c := chart{Title: title, Class: class}
	values := []float64{}
	if len(all) > 0 {
		values = valuesOf(all[0], t.start, t.step, t.n)
	}
	highest, newest, measured := 0.0, math.NaN(), false
	for i, v := range values {
		if !math.IsNaN(v) {
			highest, measured = max(highest, v), true
			if i >= t.n-2 { // the newest value may not have arrived yet
				newest = v
			}
		}
	}
	if !measured {
		c.Summary = title + ": no data"
		return c
	}
	now := "nothing"
	if !math.IsNaN(newest) {
		c.Now = amount(newest) + unit
		now = c.Now
	}
	top := roundUp(highest)
	line, area := pathOf(values, top, 1000, 100)
	c.Line = line
	if class == "area" {
		c.Area = area
	}
	c.Summary = fmt.Sprintf("%s: maximum %s%s, now %s", title, amount(highest), unit, now)
	for i, share := range []float64{0, 0.5, 1} {
		text := amount(top * share)
		if i == 2 {
			text += unit
		}
		c.Levels = append(c.Levels, gridLine{coordinate(chartBottom - share*(chartBottom-chartTop)), text})
	}
	form, name := "15:04", "minute"
	if t.end().Sub(t.start) > 25*time.Hour {
		form, name = "2 Jan", "day"
	}
	for _, share := range []float64{0.125, 0.375, 0.625, 0.875} { // centred in four equal parts
		at := t.start.Add(time.Duration(share * float64(t.end().Sub(t.start))))
		c.Times = append(c.Times, timeTick{coordinate(share*100) + "%", "middle", at.UTC().Format(form),
			at.UTC().Format(time.RFC3339), name})
	}
	return c
}

// roundUp returns the next round number for the top of a scale.
func roundUp(v float64) float64 {
	if v <= 0 {
		return 1
	}
	unit := math.Pow(10, math.Floor(math.Log10(v)))
	for _, f := range []float64{1, 2, 4, 5, 10} {
		if v <= f*unit {
			return f * unit
		}
	}
	return v
}

// amount formats v with three significant digits: "0.25", "12.5", "1340".
func amount(v float64) string {
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// qrCode is a QR code: an SVG path of unit squares in a square of Size.
type qrCode struct {
	Size int
	Path string
}

// quietZone is the width of the empty border that scanners need, in modules.
const quietZone = 4

// qrCodeOf draws text as a QR code.
func qrCodeOf(text string) (*qrCode, error) {
	code, err := qr.Encode(text, qr.L) // a screen needs little error correction
	if err != nil {
		return nil, fmt.Errorf("draw QR code: %w", err)
	}
	var path strings.Builder
	for y := range code.Size {
		for x := 0; x < code.Size; x++ {
			run := 0
			for code.Black(x+run, y) {
				run++
			}
			if run > 0 {
				fmt.Fprintf(&path, "M%d %dh%dv1h-%dz", x+quietZone, y+quietZone, run, run)
				x += run
			}
		}
	}
	return &qrCode{Size: code.Size + 2*quietZone, Path: path.String()}, nil
}

// bar is a row of the waterfall chart. Positions are percentages of the shared time axis.
type bar struct {
	Name      string
	Condition condition // of a replica; "" is a phase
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
		return barSegment{class, coordinate(at(from)) + "%", coordinate(max(0.3, at(to)-at(from))) + "%"}
	}
	for i, share := range []float64{0, 1. / 3, 2. / 3, 1} {
		anchor := []string{"start", "middle", "middle", "end"}[i]
		p.Axis = append(p.Axis, timeTick{X: coordinate(share*100) + "%", Anchor: anchor,
			Text: formatElapsed(time.Duration(share * float64(whole)))})
	}
	if b := d.Build; b != nil {
		class, until := "", b.FinishedAt
		if until.IsZero() {
			class, until = "live", now
		}
		p.Bars = append(p.Bars, bar{Name: "Build", Parts: []barSegment{stretch(class, b.CreatedAt, b.FinishedAt)},
			Note: formatElapsed(until.Sub(b.CreatedAt))})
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
		Note: formatElapsed(until.Sub(r.CreatedAt))})
	var each []bar
	for i := range list.Allocations {
		x := &list.Allocations[i]
		if x.Release != r.Release || x.CreatedAt.Before(r.CreatedAt.Add(-time.Second)) ||
			!r.FinishedAt.IsZero() && x.CreatedAt.After(r.FinishedAt) {
			continue
		}
		b := bar{Name: x.Instance, Condition: conditionOf(x), Node: x.NodeName, Note: replicaState(x)}
		if x.HealthyAt.IsZero() {
			b.Parts = []barSegment{stretch("live", x.CreatedAt, time.Time{})}
		} else {
			b.Parts = []barSegment{stretch("wait", x.CreatedAt, x.HealthyAt), stretch("good", x.HealthyAt, time.Time{})}
			b.Note = formatElapsed(x.HealthyAt.Sub(x.CreatedAt))
		}
		each = append(each, b)
	}
	if len(each) > rowsShown { // list the unhealthy ones first
		slices.SortStableFunc(each, func(a, b bar) int { return cmp.Compare(a.Condition.urgency(), b.Condition.urgency()) })
	}
	p.Bars, p.Replicas = append(p.Bars, each...), len(each)
}
