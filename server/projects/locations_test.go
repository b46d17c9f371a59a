package projects_test

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

const fileWithLocations = `
services:
  web: {image: app, volumes: ["/mnt/big/photos:/photos:ro", "music:/music", "cache:/cache"]}
volumes:
  music: {driver_opts: {type: none, o: bind, device: /mnt/big/music}}
  cache: {x-paas: {disk: /mnt/big}}
`

func TestOnlyTheOriginalProjectMountsItsDirectories(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Agent.Disk.Offer("/mnt/big")
		servertest.PassTime(5 * time.Second)
		h.WantPlan(fileWithLocations, "with the files of the node's directory /mnt/big/photos")
		h.Apply(fileWithLocations)
		h.WantNoChanges(fileWithLocations)
		h.WantExportMatches("shop-web")
		h.WantPlan(strings.Replace(fileWithLocations, "big/music", "big/songs", 1), "cannot become directory /mnt/big/songs")
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging", CopyData: true})
		h.Apply("name: shop-staging" + fileWithLocations)
		h.Apply("name: shop-staging" + strings.Replace(fileWithLocations, `"music:`, `"/mnt/big/new:/new", "music:`, 1))
		for v := range h.Server.Store.State().Volumes() {
			if (v.Location.Path() != "") != (v.App == "shop-web") {
				t.Errorf("volume %s of %s uses %s", v.Name, v.App, v.Location.Describe())
			}
		}
		ann := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		_, err := ann.CreateVolume(t.Context(), "shop-web", api.CreateVolume{Name: "a", Location: cluster.VolumeLocation{Directory: "/mnt/big/a"}})
		if cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("a developer of one project mounts a directory: %v", err)
		}
	})
}

func TestAFileCreatesADatabaseOnAnOfferedDisk(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = "\nservices:\n  db: {x-paas: {managed: {kind: postgres, plan: tiny, disk: /mnt/big}}}"
		h := servertest.NewHostWithDatabases(t)
		h.WantPlan(file, "no node offers /mnt/big")
		h.Agent.Disk.Offer("/mnt/big")
		servertest.PassTime(5 * time.Second)
		h.WantPlan(file, "on disk /mnt/big")
		h.Apply(file)
		h.WantNoChanges(file)
		servertest.WantText(t, h.WantExportMatches(), "disk: /mnt/big")
		h.WantPlan(strings.Replace(file, "big", "other", 1), "stays on disk /mnt/big")
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
		for app, want := range map[cluster.AppName]string{"shop-db": "/mnt/big", "shop-staging-db": ""} {
			if v, err := h.Server.Store.State().Volume(app, "postgres-17"); err != nil || v.Location.Disk != want {
				t.Errorf("%s has %+v, %v", app, v, err)
			}
		}
	})
}
