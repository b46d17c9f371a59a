package worker

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/builder"
)

// startAsking returns a worker whose build "b" waits for the answer to a question.
func startAsking(t *testing.T) *Worker {
	w := New(Config{TempDir: t.TempDir(), Build: func(ctx context.Context, o Order) (*builder.Result, error) {
		return &builder.Result{}, o.Request.CheckRegistry(ctx, "example.com/base")
	}})
	go func() { _ = w.Run(t.Context()) }()
	if err := w.Start(t.Context(), "b", Order{}, strings.NewReader("")); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestAQuestionWaitsForTheNextLeaderAndIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startAsking(t)
		first, cancel := context.WithTimeout(t.Context(), 2*UnattendedTime)
		defer cancel()
		if err := w.Follow(first, "b", 0, func(Event) error { return nil }); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the first leader got %v", err)
		}
		asked := 0
		for range 2 {
			err := w.Follow(t.Context(), "b", 0, func(e Event) error {
				if e.Question == nil {
					return nil
				}
				asked++
				return w.Answer(t.Context(), "b", Answer{})
			})
			if err != nil || asked != 1 {
				t.Fatalf("after %d questions: %v", asked, err)
			}
		}
	})
}

func TestAnUnattendedBuildEndsAndLeavesNoSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startAsking(t)
		time.Sleep(UnattendedTime + time.Second)
		files, _ := os.ReadDir(w.config.TempDir)
		if err := w.Follow(t.Context(), "b", 0, nil); !errors.Is(err, ErrUnknown) || len(files) > 0 {
			t.Errorf("got %v and the files %v", err, files)
		}
	})
}
