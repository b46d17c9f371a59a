package usage

import (
	"fmt"
	"testing"
	"time"

	"paas/api"
	"paas/ui/chart"
)

func TestAnAppThatHasLeftKeepsOnlyItsHistory(t *testing.T) {
	axis := chart.Axis{Start: time.Unix(0, 0), Step: time.Minute, Points: 10}
	at := func(app string, minute int, value float64) api.Series {
		return api.Series{Labels: map[string]string{"app": app}, Points: []api.Point{{At: time.Unix(int64(minute)*60, 0), Value: value}}}
	}
	var got string
	for _, r := range rowsOf([3][]api.Series{{at("gone", 2, 9000), at("blog", 9, 1), at("shop", 8, 2)}, {at("blog", 9, 12.4)}}, axis) {
		got += fmt.Sprintf("%s %t %t %q; ", r.App, r.Memory.Text != "", r.Memory.Spark.Line != "", r.CPU.Text)
	}
	if want := `shop true true ""; blog true true "12%"; gone false true ""; `; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
