package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "paas/api"
	"paas/cluster"
)

func eventTexts(events []cluster.Event) (texts []string) {
	for _, e := range events {
		texts = append(texts, e.Text)
	}
	return texts
}

func TestEventFilters(t *testing.T) {
	all := []cluster.Event{
		{Index: 1, Actor: "maria", Action: "config.set", App: "blog", Text: "PORT"},
		{Index: 2, Actor: "victor", Action: "configure.x", App: "shop", Text: "other"},
		{Index: 3, Actor: "maria", Action: "cluster.upgrade.started", Text: "upgrade"},
	}
	for _, c := range []struct {
		query EventQuery
		want  string
	}{
		{EventQuery{}, "PORT other upgrade"},
		{EventQuery{Limit: 2}, "other upgrade"},
		{EventQuery{App: "shop"}, "other"},
		{EventQuery{Action: []string{"config"}, Limit: 1}, "PORT"},
		{EventQuery{Action: []string{"config.set", "cluster.upgrade"}}, "PORT upgrade"},
		{EventQuery{Action: []string{"config.s"}}, ""},
		{EventQuery{Search: "Maria port"}, "PORT"},
		{EventQuery{Search: "shop"}, "other"},
	} {
		p, err := c.query.Select(all)
		if got := strings.Join(eventTexts(p.Items), " "); err != nil || got != c.want {
			t.Errorf("%+v: %q, %v; want %q", c.query, got, err, c.want)
		}
	}
}

// Between two pages, an event is added and the oldest is dropped. Up to 12 events share an index.
func TestEventPagesNeitherSkipNorRepeat(t *testing.T) {
	for limit := 1; limit <= 13; limit++ {
		var all []cluster.Event
		for i := range 60 {
			all = append(all, cluster.Event{Index: uint64(1 + i/12), Text: fmt.Sprint(i)})
		}
		want, got := eventTexts(all), []string{}
		for q, index := (EventQuery{Limit: limit}), uint64(100); ; index++ {
			p, err := q.Select(all)
			if err != nil {
				t.Fatal(err)
			}
			got = append(eventTexts(p.Items), got...)
			q.Cursor = p.Next
			if p.Next == "" {
				break
			}
			all, want = append(all[1:], cluster.Event{Index: index, Text: "new"}), want[1:]
		}
		if !slices.Equal(got, want) {
			t.Errorf("limit %d: got %v, want %v", limit, got, want)
		}
	}
}

func TestSkippedEventsCauseNoAllocations(t *testing.T) {
	var all []*cluster.Event
	for i := range uint64(cluster.KeptEvents) {
		all = append(all, &cluster.Event{Index: i + 1})
	}
	allocations := testing.AllocsPerRun(10, func() {
		if p, err := (EventQuery{Limit: 8}).SelectPointers(all); err != nil || p.Total != len(all) {
			t.Fatalf("%d events, error %v", p.Total, err)
		}
	})
	if allocations > cluster.KeptEvents/10 {
		t.Errorf("%v allocations for a page of 8 events", allocations)
	}
}
