package server

import (
	"context"
	"errors"
	"strings"
	"testing"

	"paas/server/control"
)

func TestNestStopsInnerLoopsFirst(t *testing.T) {
	var order []string
	part := func(name string) control.Loop {
		return control.Loop{Name: name, Run: func(ctx context.Context) error {
			<-ctx.Done()
			order = append(order, name) // layers end one after the other
			return nil
		}}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := nest(ctx, part("store"), part("loops"), part("front")); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(order, " "); got != "front loops store" {
		t.Errorf("order: %s", got)
	}
	broken := errors.New("disk gone")
	order = nil
	err := nest(t.Context(), part("store"), control.Loop{Name: "loops", Run: func(context.Context) error { return broken }}, part("front"))
	if !errors.Is(err, broken) || strings.Join(order, " ") != "front store" {
		t.Errorf("%v, order %v", err, order)
	}
}
