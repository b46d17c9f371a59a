package chart

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api"
)

// sparkWidth and sparkHeight are the coordinates of small charts; the style sheet stretches
// them.
const sparkWidth, sparkHeight = 72, 20

// Spark is a small chart: the path of its line, and of the area below it.
type Spark struct{ Line, Area string }

// SparkOf draws values on a scale from 0 to top, or to the highest value if that is more. Gaps repeat the previous
// value.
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

// pathOf returns the SVG paths of a line and of the area below it, with 0 at the bottom. Both start at the first value.
func pathOf(values []float64, top, width, height float64) (line, area string) {
	first := slices.IndexFunc(values, func(v float64) bool { return !math.IsNaN(v) })
	if first < 0 {
		return "", ""
	}
	var b strings.Builder
	last := 0.0
	x := func(i int) string { return Coordinate(float64(i) / float64(len(values)-1) * width) }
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
		b.WriteString(Coordinate(y))
	}
	line, bottom := b.String(), Coordinate(height)
	return line, line + "L" + x(len(values)-1) + " " + bottom + "L" + x(first) + " " + bottom + "Z"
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
}

// gridLine is a horizontal line of the scale.
type gridLine struct {
	Y    string
	Text string
}

// Of draws the first of the series.
func Of(title, unit, class string, all []api.Series, t Axis) Chart {
	c := Chart{Title: title, Class: class}
	values := []float64{}
	if len(all) > 0 {
		values = ValuesOf(all[0], t.Start, t.Step, t.Points)
	}
	highest, newest, measured := 0.0, math.NaN(), false
	for i, v := range values {
		if !math.IsNaN(v) {
			highest, measured = max(highest, v), true
			if i >= t.Points-2 { // the newest value may not have arrived yet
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
		c.Levels = append(c.Levels, gridLine{Coordinate(chartBottom - share*(chartBottom-chartTop)), text})
	}
	form, name := "15:04", "minute"
	if t.End().Sub(t.Start) > 25*time.Hour {
		form, name = "2 Jan", "day"
	}
	for _, share := range []float64{0.125, 0.375, 0.625, 0.875} { // centred in four equal parts
		at := t.Start.Add(time.Duration(share * float64(t.End().Sub(t.Start))))
		c.Times = append(c.Times, Tick{Coordinate(share*100) + "%", "middle", at.UTC().Format(form),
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

// Newest returns the last value of s, or 0 if it has none.
func Newest(s api.Series) float64 {
	if len(s.Points) == 0 {
		return 0
	}
	return s.Points[len(s.Points)-1].Value
}
