package chart

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/cluster/format"
)

// sparkWidth and sparkHeight are the coordinates of small charts; the style sheet stretches
// them.
const sparkWidth, sparkHeight = 72, 20

// Spark is a small chart: the path of its line, and of the area below it.
type Spark struct{ Line, Area string }

// SparkOf draws values on a scale from 0 to top, or to the highest value if that is more.
func SparkOf(values []float64, top float64) Spark {
	if len(values) < 2 {
		return Spark{}
	}
	for _, v := range values {
		if v > top { // false for NaN
			top = v
		}
	}
	line, area := pathOf(values, top, sparkWidth, sparkHeight)
	return Spark{Line: line, Area: area}
}

// pathOf returns the SVG paths of a line and of the area below it, with 0 at the bottom. Both have a gap for each NaN.
func pathOf(values []float64, top, width, height float64) (line, area string) {
	x := func(i int) string { return Coordinate(float64(i) / float64(len(values)-1) * width) }
	var points []string
	for i, v := range values {
		if math.IsNaN(v) {
			continue
		}
		y := height
		if top > 0 {
			y = height - 1 - v/top*(height-2)
		}
		points = append(points, x(i)+" "+Coordinate(y))
		if i+1 < len(values) && !math.IsNaN(values[i+1]) {
			continue
		}
		part, bottom := "M"+strings.Join(points, "L"), Coordinate(height)
		area += part + "L" + x(i) + " " + bottom + "L" + x(i+1-len(points)) + " " + bottom + "Z"
		if len(points) == 1 {
			part += "h0" // its round caps make a dot
		}
		line, points = line+part, nil
	}
	return line, area
}

// Coordinate formats v for SVG, with at most one decimal.
func Coordinate(v float64) string {
	return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
}

// ValuesOf resamples a series to n regular steps. Steps without data are NaN.
func ValuesOf(s api.Series, start time.Time, step time.Duration, n int) []float64 {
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

// Chart is a line chart with its axes. Horizontal positions are percentages, so that the line stretches while the text
// keeps its size.
type Chart struct {
	Title, Now, Summary string
	Class               string // CSS class of the line
	Line, Area          string
	Levels              []gridLine
	Times               []Tick
	Marks               []Mark
	// Window names the time that Now covers; "" if Now is a single sample.
	Window string
	// Last is the value that Now shows, or 0.
	Last float64
	// Target is a dashed line; nil if there is none.
	Target *gridLine
	// The script shows one of Values, which are separated by commas, for the time under the pointer. Start is the Unix
	// time of the first, and Step is in seconds.
	Start, Step int64
	Values      string
	// Zoom is the page that shows a period of this chart; "" if there is none.
	Zoom string
}

// gridLine is a horizontal line of the scale.
type gridLine struct {
	Y    string
	Text string
}

// Metric describes a chart.
type Metric struct {
	// Unit is that of the query; see scaleOf. Class is the CSS class of the line: "area", "hot" or "red".
	Title, Unit, Class string
	// Query is in PromQL, with WINDOW for the time over which a rate is taken.
	Query string
	// Requests is set if Query counts some of these requests; see ShareOf.
	Requests string
	// Target is drawn as a dashed line, unless it is 0.
	Target float64
}

// Of draws the first of the series.
func Of(m Metric, all []api.Series, t Axis) Chart {
	c := Chart{Title: m.Title, Class: m.Class, Start: t.Start.Unix(), Step: int64(t.Step.Seconds())}
	values := []float64{}
	if len(all) > 0 {
		values = ValuesOf(all[0], t.Start, t.Step, t.Points)
	}
	highest, measured, texts := 0.0, false, make([]string, len(values))
	for i, v := range values {
		if math.IsNaN(v) {
			continue
		}
		highest, measured, texts[i] = max(highest, v), true, withUnit(v, m.Unit)
		if i >= t.Points-2 { // the newest value may not have arrived yet
			c.Last, c.Now = v, texts[i]
		}
	}
	if !measured {
		c.Summary = m.Title + ": no data"
		return c
	}
	if c.Now != "" && strings.Contains(m.Query, "WINDOW") {
		c.Window = "over " + format.Duration(t.rateWindow())
	}
	factor, unit := scaleOf(max(highest, m.Target), m.Unit)
	top := roundUp(max(highest, m.Target)*factor) / factor
	y := func(v float64) string { return Coordinate(chartBottom - v/top*(chartBottom-chartTop)) }
	line, area := pathOf(values, top, 1000, 100)
	c.Line = line
	if m.Class == "area" {
		c.Area = area
	}
	c.Summary = fmt.Sprintf("%s: maximum %s, now %s", m.Title, withUnit(highest, m.Unit), cmp.Or(c.Now, "nothing"))
	c.Levels = []gridLine{{y(0), "0"}, {y(top / 2), amount(top * factor / 2)}, {y(top), amount(top*factor) + unit}}
	if m.Target > 0 {
		c.Target = &gridLine{y(m.Target), "target " + withUnit(m.Target, m.Unit)}
	}
	c.Values, c.Times = strings.Join(texts, ","), Ticks(t.Start.In(cmp.Or(t.Zone, time.UTC)), t.End())
	return c
}

// Newest returns the last value of s, or 0 if it has none.
func Newest(s api.Series) float64 {
	if len(s.Points) == 0 {
		return 0
	}
	return s.Points[len(s.Points)-1].Value
}
