package integration

import (
	"testing"

	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAnInterruptedRestoreOfAServiceIsRemoved(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		service := cluster.Service{Kind: "postgres", Version: "17", Port: 5432}
		for name, restore := range map[cluster.AppName]bool{"created": false, "restored": true} {
			create := command.CreateService{By: control.Platform(), Name: name, Service: service, Path: "/data", Restore: restore}
			h.Propose(create)
		}
		h.Await("the service and its volume are gone", func() bool {
			st := h.Server.Store.State()
			_, noApp := st.App("restored")
			_, noVolume := st.Volume("restored", service.Volume())
			return noApp != nil && noVolume != nil
		})
		if _, err := h.Server.Store.State().App("created"); err != nil {
			t.Errorf("a service that another request can finish was removed: %v", err)
		}
	})
}
