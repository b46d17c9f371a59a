//go:build slow

package integration

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestADatabaseIsCreatedAndRestoredOnAnOfferedDisk(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := withOffer(servertest.NewHostWithDatabases(t))
		create := func(in api.CreateService) error {
			in.Kind, in.Plan = "valkey", "tiny"
			return servertest.ErrorOf(h.Client.CreateService(t.Context(), in, nil))
		}
		h.WantError(create(api.CreateService{Name: "db", Disk: "/mnt/other"}), cluster.KindConflict, "no node offers /mnt/other")
		h.WantError(create(api.CreateService{Name: "db", Disk: "/mnt/big", Reuse: true}), cluster.KindInvalid, "stays on its disk")
		h.Must(create(api.CreateService{Name: "db", Disk: "/mnt/big"}))
		h.Must(servertest.ErrorOf(h.Client.BackUp(t.Context(), "db", "valkey-8", api.BackUp{Action: api.BackUpNow}, nil)))
		h.Must(create(api.CreateService{Name: "copy", From: "db", Disk: "/mnt/big"}))
		h.Must(create(api.CreateService{Name: "plain", Disk: cluster.DefaultDisk}))
		for app, want := range map[cluster.AppName]string{"db": "/mnt/big", "copy": "/mnt/big", "plain": ""} {
			if v, err := h.Server.Store.State().Volume(app, "valkey-8"); err != nil || v.Location.Disk != want {
				t.Errorf("%s has %+v, %v", app, v, err)
			}
		}
	})
}
