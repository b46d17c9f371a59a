package datarollback

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

// slowDatabases fails the database "broken" at once, and takes a minute to open any other.
type slowDatabases struct{ Databases }

var errBroken = errors.New("the database did not start")

func (slowDatabases) AwaitOpen(_ context.Context, db *cluster.App) error {
	if db.Name == "broken" {
		return errBroken
	}
	time.Sleep(time.Minute)
	return nil
}

func TestAFailedDatabaseEndsTheWaitForTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New(nil, Config{Databases: slowDatabases{}})
		began := time.Now()
		err := m.awaitOpen(t.Context(), []*cluster.App{{Name: "first"}, {Name: "broken"}, {Name: "last"}})
		if took := time.Since(began); !errors.Is(err, errBroken) || took != time.Minute {
			t.Errorf("got %v after %v, want %v after 1m", err, took, errBroken)
		}
	})
}
