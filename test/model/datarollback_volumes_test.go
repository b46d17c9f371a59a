//go:build slow

package model

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// volumeShop is a project whose service web has two volumes, shares one with worker, and depends on store.
type volumeShop struct{ migrated }

// contents maps the names of the project's attached volumes to their data.
type contents map[cluster.VolumeName]string

func newVolumeShop(t *testing.T, servers int) volumeShop {
	m := volumeShop{migrated{model: newModel(t, servers)}}
	m.applyWeb(`image: "web:1.0.0", x-paas: {updates: patch}, depends_on: [db, store]`)
	return m
}

func (m volumeShop) applyWeb(keys string, more ...string) {
	m.t.Helper()
	services := modelServices(0, 0)
	services[0] = `web: {` + keys + `, ports: ["3000"], volumes: ["data:/data", "files:/files"]}`
	services = append(services, `worker: {image: "worker:1", volumes: ["files:/files"]}`, `wiki: {image: "wiki:1", volumes: ["pages:/pages"]}`)
	m.must(m.applyServices(append(services, more...), m.confirm), m.settle())
}

func (m volumeShop) eachVolume(f func(*cluster.Volume) string) contents {
	all := contents{}
	for v := range m.state().Volumes() {
		if v.Attached() && strings.HasPrefix(string(v.App), "shop-") {
			all[v.Name] = f(v)
		}
	}
	return all
}

// want requires the data of base, except for the named volumes, which must have that of other.
func (m volumeShop) want(base, other contents, names ...cluster.VolumeName) {
	m.t.Helper()
	m.must(m.settle())
	for name, got := range m.eachVolume(func(v *cluster.Volume) string { return m.diskOf(v).Read(v.ID) }) {
		want := base[name]
		if slices.Contains(names, name) {
			want = other[name]
		}
		if got != want {
			m.t.Fatalf("volume %s has %q, want %q", name, got, want)
		}
	}
	for app := range m.state().Apps() {
		if len(app.Stopped) > 0 {
			m.t.Fatalf("%s is still stopped", app.Name)
		}
	}
}

// updateTo writes to all volumes before and after an update. An odd patch crashes.
func (m volumeShop) updateTo(patch int) (older, newer contents) {
	m.t.Helper()
	older, registry := m.eachVolume(m.write), m.leader().Registry
	registry.With(func() { registry.Patches = []int{patch} })
	m.must(m.passWindow("shop-web", 0, nil))
	return older, m.eachVolume(m.write)
}

func (m volumeShop) swap(in api.DataRollback, entries int) api.DataRollback {
	m.t.Helper()
	undo, err := m.swapData("shop-web", in, entries)
	m.must(err)
	return undo
}

func (m volumeShop) wantBrokenBy(want cluster.ReleaseVersion) {
	m.t.Helper()
	servertest.PassTime(3 * time.Minute)
	info, err := m.client().App(m.ctx(), "shop-web")
	m.must(err)
	fires := slices.ContainsFunc(slices.Collect(m.state().Alerts()), func(a *cluster.Alert) bool {
		return a.Firing() && strings.HasSuffix(a.Summary, api.RecoveryCommand("shop-web"))
	})
	if info.BrokenBy != want || fires != (want != 0) {
		m.t.Fatalf("the app is broken by %d, want %d; the alert fires: %t", info.BrokenBy, want, fires)
	}
}

func TestADataRollbackSwapsAllVolumesOfAnUpdateAcrossLeaderChanges(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, threeServers)
		for entries, last := 0, 0; entries <= last; entries += 8 {
			older, newer := m.updateTo(2 + entries)
			undo := m.swap(api.DataRollback{}, entries)
			m.want(older, newer, "pages")
			if entries == 0 {
				last = m.entries
			}
			m.swap(undo, entries/2)
			m.want(newer, nil)
		}
	})
}

func TestADataRollbackTakesOnlyNamedVolumesAndIsUndoneAfterAMove(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, threeServers)
		older, newer := m.updateTo(2)
		m.wantError(servertest.ErrorOf(m.swapData("shop-web", api.DataRollback{Volumes: []string{"none"}}, 0)), "no restore point of a volume")
		undo := m.swap(api.DataRollback{Volumes: []string{"data", "shop-store/rows"}}, 0)
		m.want(newer, older, "data", "rows")
		v, err := m.mounted("shop-store")
		m.must(err)
		nodes := slices.DeleteFunc(slices.Collect(m.state().Nodes()), func(n *cluster.Node) bool { return n.ID == v.Node })
		move := api.CopyVolume{Action: api.CopyMove, Name: "moved", Node: string(nodes[0].ID)}
		m.must(servertest.ErrorOf(m.client().CopyVolume(m.ctx(), v.App, v.Name, move, nil)))
		m.swap(undo, 3)
		m.want(newer, nil)

		older, newer = m.updateTo(4)
		m.swap(api.DataRollback{Databases: []cluster.AppName{"shop-db"}}, 0)
		m.want(older, newer, "data", "files", "rows", "pages")
	})
}

func TestADataRollbackOfVolumesIsRevertedAndLeavesNoSchedule(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), "shop-web", "data", api.BackUp{Action: api.BackUpOn}, nil)))
		_, newer := m.updateTo(2)
		m.crashNextRelease("shop-web")
		m.wantError(servertest.ErrorOf(m.swapData("shop-web", api.DataRollback{}, 0)), "was reverted")
		m.want(newer, nil)
		if st := m.state(); !st.ArchiveOf("shop-web", "data").Scheduled || st.ArchiveOf("shop-web", "data-rollback") != nil {
			t.Error("the scheduled backups have not stayed with the volume's name")
		}
	})
}

func TestADataRollbackNeverTakesAStaleBackupOfAVolume(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		older, newer := m.updateTo(2)
		m.eachVolume(func(v *cluster.Volume) string {
			if v.App != "shop-db" {
				m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), v.App, v.Name, api.BackUp{Action: api.BackUpOff}, nil)))
			}
			return ""
		})
		m.applyWeb(`image: "web:7", depends_on: [db]`)
		m.wantError(servertest.ErrorOf(m.swapData("shop-web", api.DataRollback{}, 0)), "has no restore point")
		_, good, _, err := m.backUpAndDamage("shop-db")
		m.must(err)
		m.applyWeb(`image: "web:8", depends_on: [db], x-paas: {release: [ok]}`)
		p, _, err := m.confirmData("shop-web", api.DataRollback{})
		m.must(err)
		if !strings.Contains(fmt.Sprint(p.Data.Lines()), "volume data stays, because no backup") {
			t.Error(p.Data.Lines())
		}
		m.swap(api.DataRollback{}, 0)
		older[m.state().LookupApp("shop-db").Service.Volume()] = good
		m.want(older, newer, "data", "files", "rows", "pages")
	})
}

func TestADataRollbackIsAdvisedOnlyIfAnUpdateHasBrokenTheApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		current := m.state().LookupApp("shop-web").Current
		restart := func(crashing string) {
			m.must(servertest.ErrorOf(m.client().Stop(m.ctx(), "shop-web", api.Stop{})))
			servertest.PassTime(20 * time.Second)
			m.crash(crashing)
			m.must(servertest.ErrorOf(m.client().Stop(m.ctx(), "shop-web", api.Stop{Start: true})))
		}
		m.updateTo(1)
		m.wantBrokenBy(0)
		servertest.PassTime(8 * time.Minute)
		restart("shop-web " + current.String())
		m.wantBrokenBy(0)

		restart("")
		older, _ := m.updateTo(3)
		restart("shop-web " + current.String())
		m.wantBrokenBy(current + 2)
		_, newer := m.updateTo(5) // its backup has the damaged data
		m.wantBrokenBy(current + 2)
		m.swap(api.DataRollback{}, 0)
		m.want(older, newer, "pages")
		m.wantBrokenBy(0)
	})
}

func TestADataRollbackTakesBackAMigrationServiceUntilTheNextApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		apply := func(code, runs int) {
			t.Helper()
			m.applyWeb(fmt.Sprintf(`image: "web:%d", depends_on: {db: {condition: service_started}, migrate: {condition: service_completed_successfully}}`, code),
				fmt.Sprintf(`migrate: {image: "migrate:%d", command: migrate, restart: "no", depends_on: [db, store]}`, code))
			if got := m.state().LookupApp("shop-migrate").Jobs[cluster.ProcessMain].Runs; got != runs {
				t.Fatalf("the migration has run %d times, want %d", got, runs)
			}
		}
		m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), "shop-store", "rows", api.BackUp{Action: api.BackUpOn}, nil)))
		apply(2, 1)
		older := m.eachVolume(m.write)
		apply(3, 2)
		newer := m.eachVolume(m.write)
		undo := m.swap(api.DataRollback{}, 0)
		m.want(older, newer, "data", "files", "pages")
		redo := m.swap(undo, 0)
		apply(3, 2)
		m.swap(redo, 0)
		older = m.eachVolume(m.write)
		apply(3, 3)

		newer = m.eachVolume(m.write)
		m.must(servertest.ErrorOf(m.swapData("shop-migrate", api.DataRollback{}, 0)))
		m.want(older, newer, "data", "files", "pages")
		apply(3, 4)
	})
}

func TestADataRollbackTakesBackAnImageThatAUserHasChanged(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), "shop-web", "data", api.BackUp{Action: api.BackUpOn}, nil)))
		for _, change := range []func(){
			func() { m.applyWeb(`image: "web:7", depends_on: [db]`) },
			func() {
				m.must(servertest.ErrorOf(m.client().DeployImage(m.ctx(), "shop-web", api.DeployImage{Image: "web:8"}, nil)))
			},
		} {
			older := m.eachVolume(m.write)
			change()
			newer := m.eachVolume(m.write)
			m.swap(api.DataRollback{}, 0)
			m.want(older, newer, "files", "rows", "pages")
		}

		v, err := m.state().Volume("shop-web", "data")
		m.must(err)
		disk := m.diskOf(v)
		disk.With(func() { disk.Unreadable = true })
		m.applyWeb(`image: "web:9"`)
	})
}

func TestADataRollbackRefusesABackupThatIsOlderThanItsPoint(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		m.updateTo(2)
		m.updateTo(4)
		id := m.state().ArchiveOf("shop-web", "data").ID
		start := m.stopServers()
		for _, h := range m.servers {
			files, err := filepath.Glob(filepath.Join(h.Dir, "backups", string(id), "*_full_*"))
			m.must(err, os.Remove(slices.Max(files)))
		}
		start()
		servertest.PassTime(time.Minute)
		_, _, err := m.confirmData("shop-web", api.DataRollback{})
		m.wantError(err, "no running server has the backup")
	})
}

func TestThinningKeepsThePointsOfUpdatesMigrationsAndManualBackups(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		backUp := func(action string) {
			m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), "shop-store", "rows", api.BackUp{Action: action}, nil)))
			servertest.PassTime(time.Minute)
		}
		backUp(api.BackUpOn)
		m.updateTo(2)
		m.applyWeb(`image: "web:2", depends_on: {migrate: {condition: service_completed_successfully}}`,
			`migrate: {image: "migrate:2", command: migrate, restart: "no", depends_on: [store]}`)
		backUp(api.BackUpNow)
		before := m.leader().FullBackups("shop-store")
		start := m.stopServers()
		servertest.PassTime(50 * time.Hour)
		start()
		servertest.PassTime(10 * time.Minute)
		after := m.leader().FullBackups("shop-store")
		if len(before) != 4 || !slices.EqualFunc(after[:len(after)-1], before, time.Time.Equal) {
			t.Errorf("thinning of %v leaves %v; want all and a new one", before, after)
		}
	})
}

func TestServicesWithOneImageShareThePointFromBeforeItsMigration(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, oneServer)
		m.must(servertest.ErrorOf(m.client().BackUp(m.ctx(), "shop-web", "files", api.BackUp{Action: api.BackUpOn}, nil)))
		older, newer := m.eachVolume(m.write), contents{}
		for _, app := range []cluster.AppName{"shop-web", "shop-worker"} {
			m.must(servertest.ErrorOf(m.client().DeployImage(m.ctx(), app, api.DeployImage{Image: "web:1.0.2"}, nil)), m.settle())
			newer = m.eachVolume(m.write)
		}
		m.must(servertest.ErrorOf(m.swapData("shop-worker", api.DataRollback{}, 0)))
		m.want(newer, older, "files")
	})
}

func TestADataRollbackAndItsUndoNeedDiskSpaceForTheirCopies(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newVolumeShop(t, threeServers)
		preview := func(freeBytes int, in api.DataRollback) error {
			m.leader().LeaveFree(int64(freeBytes))
			defer m.leader().LeaveFree(1 << 40)
			_, _, err := m.confirmData("shop-web", in)
			return err
		}
		older, _ := m.updateTo(2)
		one, both := api.DataRollback{Volumes: []string{"data"}}, api.DataRollback{Volumes: []string{"data", "files"}}
		m.must(preview(len(older["data"])*3/2, one))
		m.wantError(preview(len(older["data"])*3/2, both), "of disk space")
		undo := m.swap(one, 0)
		m.must(preview(1, undo)) // it only swaps

		v, err := m.state().Volume("shop-web", "data")
		m.must(err)
		nodes := slices.DeleteFunc(slices.Collect(m.state().Nodes()), func(n *cluster.Node) bool { return n.ID == v.Node })
		move := api.CopyVolume{Action: api.CopyMove, Name: "moved", Node: string(nodes[0].ID)}
		m.must(servertest.ErrorOf(m.client().CopyVolume(m.ctx(), v.App, v.Name, move, nil)))
		m.wantError(preview(1, undo), "of disk space")
	})
}
