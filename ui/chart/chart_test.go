package chart

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"rsc.io/qr"

	"paas/cluster"
)

func TestValuesGetAReadableUnit(t *testing.T) {
	for _, c := range []struct {
		value      float64
		unit, want string
	}{{40000, " ms", "40 s"}, {180, " ms", "180 ms"}, {300000, " ms", "5 min"}, {0.00869, "/s", "0.52/min"}, {0, "/s", "0/s"},
		{12.34, "/s", "12.3/s"}, {3072, " MiB", "3 GiB"}, {0.00001, "%", "< 0.01%"}} {
		if got := withUnit(c.value, c.unit); got != c.want {
			t.Errorf("%v%s: got %s, want %s", c.value, c.unit, got, c.want)
		}
	}
}

func TestChartsHaveAGapWithoutData(t *testing.T) {
	gap := math.NaN()
	for name, c := range map[string]struct {
		values     []float64
		line, area string
	}{
		"whole":    {[]float64{0, 10, 10}, "M0 99L50 1L100 1", "M0 99L50 1L100 1L100 100L0 100Z"},
		"a young":  {[]float64{gap, 10, 10}, "M50 1L100 1", "M50 1L100 1L100 100L50 100Z"},
		"a hole":   {[]float64{10, gap, 0}, "M0 1h0M100 99h0", "M0 1L0 100L0 100ZM100 99L100 100L100 100Z"},
		"an end":   {[]float64{10, 10, gap}, "M0 1L50 1", "M0 1L50 1L50 100L0 100Z"},
		"no value": {[]float64{gap, gap, gap}, "", ""},
	} {
		if line, area := pathOf(c.values, 10, 100, 100); line != c.line || area != c.area {
			t.Errorf("%s: %s and %s, want %s and %s", name, line, area, c.line, c.area)
		}
	}
}

// Every dark square of the code is in the picture, and no other one.
func TestQRCodesAreDrawnWhole(t *testing.T) {
	const text = "otpauth://totp/paas%20apps.example.com:maria?issuer=paas&secret=JBSWY3DPEHPK3PXP"
	p, err := QRCodeOf(text)
	if err != nil {
		t.Fatal(err)
	}
	dark := map[[2]int]bool{}
	for _, m := range regexp.MustCompile(`M(\d+) (\d+)h(\d+)v1h-(\d+)z`).FindAllStringSubmatch(p.Path, -1) {
		x, _ := strconv.Atoi(m[1]) // all are digits
		y, _ := strconv.Atoi(m[2])
		run, _ := strconv.Atoi(m[3])
		for i := range run {
			dark[[2]int{x + i, y}] = true
		}
	}
	want, err := qr.Encode(text, qr.L)
	if err != nil {
		t.Fatal(err)
	}
	for y := range p.Size {
		for x := range p.Size {
			if black := want.Black(x-quietZone, y-quietZone); dark[[2]int{x, y}] != black {
				t.Fatalf("the square at %d, %d is dark: %t, want %t", x, y, !black, black)
			}
		}
	}
}

func TestMarksDoNotOverlap(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	axis := Axis{Start: at, Step: time.Minute, Points: 101}
	release := func(v cluster.ReleaseVersion, minute int) cluster.Release {
		return cluster.Release{Version: v, CreatedAt: at.Add(time.Duration(minute) * time.Minute)}
	}
	got := MarksOf([]cluster.Release{release(7, 102), release(6, 99), release(5, 70), release(4, 60), release(3, 50),
		release(2, 0), release(1, -1)}, axis)
	want := []Mark{{"100%", "v7", ""}, {"99%", "", ""}, {"70%", "v5", ""}, {"60%", "", ""}, {"50%", "v3", ""}, {"0%", "v2", ""}}
	if !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}
