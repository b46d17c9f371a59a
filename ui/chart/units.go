package chart

import (
	"math"
	"strconv"
)

// scaleOf returns the unit in which v reads best, and the factor that converts to it.
func scaleOf(v float64, unit string) (factor float64, best string) {
	switch {
	case unit == " ms" && v >= 1000:
		factor, best = scaleOf(v/1000, " s")
		return factor / 1000, best
	case unit == " s" && v >= 7200:
		return 1.0 / 3600, " h"
	case unit == " s" && v >= 120:
		return 1.0 / 60, " min"
	case unit == " MiB" && v >= 1024:
		return 1.0 / 1024, " GiB"
	case unit == "/s" && v > 0 && v < 1.0/600:
		return 3600, "/h"
	case unit == "/s" && v > 0 && v < 1:
		return 60, "/min"
	}
	return 1, unit
}

// withUnit formats a value in the unit that suits it.
func withUnit(v float64, unit string) string {
	factor, unit := scaleOf(v, unit)
	return amount(v*factor) + unit
}

// roundUp returns the next round number for the top of a scale.
func roundUp(v float64) float64 {
	if v <= 0 {
		return 1
	}
	unit := max(0.1, math.Pow(10, math.Floor(math.Log10(v))))
	for _, f := range []float64{1, 2, 4, 5, 10} {
		if v <= f*unit {
			return f * unit
		}
	}
	return v
}

// amount formats v with three significant digits, and at most two decimals: "0.25", "12.5", "1340".
func amount(v float64) string {
	switch {
	case v >= 100:
		return strconv.FormatFloat(v, 'f', 0, 64)
	case v > 0 && v < 0.005:
		return "< 0.01"
	}
	return strconv.FormatFloat(math.Round(v*100)/100, 'g', 3, 64)
}
