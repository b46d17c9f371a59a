//go:build slow

package model

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// interrupt runs begin, and changes the leader once the log has grown by the given number of entries, unless that is 0. It
// returns when finished reports true, with the number of entries until then in m.entries.
func (m *model) interrupt(entries int, begin func() error, finished func() bool) error {
	if len(m.servers) == 1 {
		entries = 0
	}
	store, done, stepped := m.leader().Server.Store, make(chan struct{}), make(chan struct{})
	first, interrupted := store.State().Index(), m.interruptedMigrations()
	if err := begin(); err != nil {
		return err
	}
	go func() {
		defer close(stepped)
		if entries == 0 {
			return
		}
		select {
		case <-store.Changed(first + uint64(entries) - 1):
			_ = store.Step(m.ctx()) // the step's result is the same without a change
		case <-done:
		}
	}()
	defer func() { close(done); <-stepped }()
	if entries > 0 {
		m.title += fmt.Sprintf(" (leader change after %d entries)", entries)
	}
	for range 3000 {
		servertest.PassTime(200 * time.Millisecond)
		if finished() {
			if m.interruptedMigrations() > interrupted {
				m.programs.With(func() { m.programs.Failed = true })
			}
			m.entries = int(m.state().Index() - first)
			return nil
		}
	}
	return errors.New("the step does not end")
}

// RunTask runs a task with a leader change as in interrupt.
func (m *model) runTask(entries int, step api.TaskStep) error {
	var task *api.TaskInfo
	err := m.interrupt(entries, func() (err error) {
		task, err = m.client().StartTask(m.ctx(), api.StartTask{Steps: []api.TaskStep{step}})
		return err
	}, func() bool {
		if now, err := m.leader().Client.Task(m.ctx(), task.ID); err == nil { // it fails during an election
			task = now
		}
		return task.State != cluster.TaskRunning
	})
	if err == nil && task.Error != nil {
		return task.Error
	}
	return err
}

// changeLeader restarts the leader if n is odd, or if there is no other server. That must change no fact, and replace no
// replica.
func (m *model) changeLeader(_ cluster.AppName, n int) (err error) {
	m.frozen = true
	m.takeStarted()
	if n%2 == 1 || len(m.servers) == 1 {
		restartHost(m.leader())
	} else {
		err = m.leader().StepDown()
	}
	servertest.PassTime(5 * servertest.SteadyLead)
	if started := m.takeStarted(); len(started) > 0 {
		return fmt.Errorf("a replica of %s was replaced", started[0].App)
	}
	return err
}

// interruptedMigrations counts the release commands that a leader change has ended. Those fail, because they must not run twice.
func (m *model) interruptedMigrations() (n int) {
	st := m.state()
	for app := range st.Apps() {
		for x := range st.Deployments(app.Name) {
			if x.Failure != nil && strings.Contains(x.Failure.Message, "release command was interrupted") {
				n++
			}
		}
	}
	return n
}
