//go:build slow

package model

import (
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// failOver gives a database a standby, promotes that, and removes the former primary. The leader changes after n/2 entries
// of each request. If n is odd, the password is rotated first. With one node, the standby must be refused.
func (m *model) failOver(db cluster.AppName, n int) error {
	old, err := m.mounted(db)
	if err != nil {
		return err
	}
	data := m.write(old)
	if len(m.servers) == 1 {
		m.frozen = true
		if err := m.changeStandby(db, api.StandbyAsync, 0); cluster.KindOf(err) != cluster.KindUnplaceable {
			return fmt.Errorf("a standby on the only node returns %v", err)
		}
		return nil
	}
	if err := m.changeStandby(db, api.StandbyAsync, n/2); err != nil {
		return err
	}
	if err := m.replicate(old); err != nil {
		return err
	}
	if n%2 == 1 {
		err = m.rotate(db, 0)
	}
	for _, action := range []string{api.StandbyFailOver, api.StandbyOff} {
		if err == nil {
			err = m.changeStandby(db, action, n/2)
		}
	}
	if err == nil && !m.isProtected(m.label(db)) { // a protected project keeps all of its volumes
		left := m.state().LookupApp(db).Service.StandbyVolume()
		err = m.client().DestroyVolume(m.ctx(), db, left, left) // as the last message advises
	}
	if err != nil {
		return fmt.Errorf("with a standby: %v", err) // this is no valid refusal
	}
	m.ask(db, "volume")
	m.asked = append(m.asked, string(old.ID)+" data")
	if now, err := m.mounted(db); err != nil || now.Node == old.Node {
		return fmt.Errorf("%s has not changed its node; %v", db, err)
	}
	return m.wantContent(db, data)
}

// changeStandby requires that the request ends with a message, even if the leader changes after the given number of entries.
func (m *model) changeStandby(db cluster.AppName, action string, entries int) error {
	client, output, result := m.client(), &servertest.Progress{}, make(chan error, 1)
	request := func() {
		result <- servertest.ErrorOf(client.ChangeStandby(m.ctx(), db, api.ChangeStandby{Action: action}, output.Add))
	}
	if err := m.interrupt(entries, func() error { go request(); return nil }, func() bool { return len(result) > 0 }); err != nil {
		return err
	}
	err := <-result
	if err == nil && output.Last().Text == "" {
		return fmt.Errorf("%s has ended without a message:\n%s", action, output)
	}
	return err
}

// replicate gives the standby the data of the primary's volume, which the stubs do not do.
func (m *model) replicate(primary *cluster.Volume) error {
	standby, err := m.state().Volume(primary.App, m.state().LookupApp(primary.App).Service.StandbyVolume())
	if err != nil {
		return fmt.Errorf("the standby has no volume: %v", err)
	}
	m.diskOf(standby).Write(standby.ID, m.diskOf(primary).Read(primary.ID))
	m.programs.With(func() { m.programs.Log[standby.ID] = slices.Clone(m.programs.Log[primary.ID]) })
	return nil
}
