package databases

import (
	"context"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/data/datatest"
	"paas/services"
)

func (w *world) rotate() error {
	return datatest.ErrorOf(w.manager.RotatePassword(w.Context(), "db", nil))
}

// startRotation returns when the rotation waits for a replica of blog that does not start.
func (w *world) startRotation() *datatest.Request {
	w.A.SetFaults(datatest.Faults{NoStart: true})
	w.B.SetFaults(datatest.Faults{NoStart: true})
	m := w.manager
	r := w.Start(func(ctx context.Context) error { return datatest.ErrorOf(m.RotatePassword(ctx, "db", nil)) })
	datatest.Pass(3 * time.Second)
	return r
}

func TestARotationRevokesTheOldPasswordOnlyAfterAppsHaveTheNewOne(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		old := w.loginOf("db")
		request := w.startRotation()
		w.wantLogins("db", w.loginOf("db"), old)
		w.clearFaults()
		w.Must(request.Wait())
		if w.loginOf("db") == old {
			w.T.Error("the login is unchanged")
		}
		w.wantLogins("db", w.loginOf("db"))
		w.wantVariable("DATABASE_URL", w.urlOf("db"))
		w.wantVariable("QUEUE_DATABASE_URL", w.urlOf("db")+"_queue")
	})
}

func TestARepeatedRotationFinishesAnInterruptedOneWithItsPassword(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		old := w.loginOf("db")
		request := w.startRotation()
		request.Interrupt()
		if request.Wait() == nil {
			w.T.Fatal("the rotation has succeeded")
		}
		next := w.loginOf("db")
		w.changeLeader()
		datatest.Pass(3 * time.Second)
		w.wantLogins("db", next, old)
		w.clearFaults()
		w.Must(w.rotate())
		w.wantLogins("db", next)
		w.wantVariable("DATABASE_URL", w.urlOf("db"))
	})
}

func TestARotationThatTheDatabaseRefusesLeavesTheAppsAlone(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		old, url := w.loginOf("db"), w.urlOf("db")
		w.servers.setFaults(faults{failing: services.Logins})
		w.WantError(w.rotate(), cluster.KindConflict, "not accepting password changes")
		w.wantVariable("DATABASE_URL", url)
		w.clearFaults()
		datatest.Pass(3 * time.Second)
		w.wantLogins("db", w.loginOf("db"), old)
	})
}

func TestARotationRenewsTheReleasesThatARollbackCouldBringBack(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		linked := w.App("blog").Current
		w.Must(w.rotate())
		release, err := w.Store.State().Release("blog", linked)
		w.Must(err)
		config, err := w.Unseal(w.App("blog").Key(), release.Config)
		w.Must(err)
		if got := config["DATABASE_URL"].Reveal(); got != w.urlOf("db") {
			w.T.Errorf("%s has %s, want %s", linked, got, w.urlOf("db"))
		}
	})
}
