//go:build slow

package model

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/servertest"
	"paas/store/command"
)

// migrated is a model in which v3 of blog has changed the content of db from good to bad.
type migrated struct {
	*model
	good, bad string
}

func newMigrated(t *testing.T, servers int, command string) migrated {
	m := migrated{model: newModel(t, servers)}
	var err error
	if m.good, m.bad, err = m.migrate("blog", "db", command); (err == nil) != (command == "ok") {
		t.Fatalf("the deployment returns %v", err)
	}
	m.must(m.settle())
	return m
}

func (m migrated) must(errs ...error) {
	m.t.Helper()
	if err := cmp.Or(errs...); err != nil {
		m.t.Fatal(err)
	}
}

func (m migrated) begin() cluster.TaskID {
	m.t.Helper()
	_, step, err := m.confirmData("blog", api.DataRollback{})
	m.must(err)
	return m.leader().StartTask(m.client(), step)
}

func (m migrated) wantFailure(id cluster.TaskID, text string) {
	m.t.Helper()
	if task := m.leader().AwaitTask(id); task.Error == nil || !strings.Contains(task.Error.Error(), text) {
		m.t.Fatalf("the task has %s: %v", task.State, task.Error)
	}
	m.must(m.settle(), m.wantContent("db", m.bad))
}

func (m migrated) crash(release string) {
	for _, h := range m.servers {
		h.Agent.Mu.Lock()
		h.Agent.Crashing = []string{release}
		h.Agent.Mu.Unlock()
	}
}

func (m migrated) wantError(err error, text string) {
	m.t.Helper()
	if !strings.Contains(fmt.Sprint(err), text) {
		m.t.Fatalf("got %v, want %q", err, text)
	}
}

func (m migrated) disk() *servertest.StubDisk {
	v, err := m.mounted("db")
	m.must(err)
	return m.diskOf(v)
}

func TestADataRollbackTakesBackAFailedMigrationAcrossRenames(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, threeServers, "exit 1")
		m.must(m.rename("blog", 0), m.rename("db", 0))
		app, db := m.names[0], m.state().CurrentName("db")
		undo, err := m.swapData(app, api.DataRollback{}, 0)
		m.must(err, m.wantContent(db, m.good), servertest.ErrorOf(m.swapData(app, undo, 0)), m.wantContent(db, m.bad))
		if _, _, err := m.confirmData(app, undo); !strings.Contains(fmt.Sprint(err), "used again") {
			t.Errorf("a second undo returns %v", err)
		}
	})
}

func TestADataRollbackAfterAPlainOneFindsTheMigration(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		m.must(m.set("blog", "COLOR", "red"), servertest.ErrorOf(m.client().Rollback(m.ctx(), "blog", api.Rollback{To: 3})), m.settle())
		m.must(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)), m.wantContent("db", m.good))
		p, err := m.client().Preview(m.ctx(), "blog", api.PreviewRequest{Rollback: &api.Rollback{}})
		if err != nil || !slices.Contains(p.Warnings, api.WarningDataStays) {
			t.Errorf("a plain rollback has the preview %+v, %v", p, err)
		}
	})
}

func TestADataRollbackThatCannotRestoreStopsNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		disk := m.disk()
		disk.With(func() { disk.Full = true })
		m.takeStarted()
		m.wantFailure(m.begin(), "the disk is full")
		if len(m.takeStarted()) > 0 {
			t.Error("replicas were restarted")
		}
	})
}

func TestADataRollbackIsRevertedIfTheAppDoesNotStart(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		m.crash("blog v4")
		m.wantFailure(m.begin(), "was reverted")
		m.must(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)), m.wantContent("db", m.good))
	})
}

func TestChangesWaitForADataRollbackUntilItIsCancelled(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		disk, h := m.disk(), m.leader()
		disk.With(func() { disk.Hang = true })
		id := m.begin()
		next := h.StartTask(h.Client, api.TaskStep{App: "blog", Image: &api.DeployImage{Image: "blog:2"}})
		servertest.PassTime(10 * time.Second)
		if m.state().LookupApp("blog").Latest != 3 {
			t.Error("the deployment has not waited")
		}
		h.WantTask(id, cluster.TaskCancelled)
		h.WantTask(next, cluster.TaskSucceeded)
		m.must(m.settle(), m.wantContent("db", m.bad))
		if len(slices.Collect(m.state().VolumesOf("db"))) != 1 {
			t.Error("the restored volume is left")
		}
	})
}

func TestADataRollbackIsRefusedBeforeAnyChange(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		h := m.leader()
		_, step, err := m.confirmData("blog", api.DataRollback{})
		m.must(err)
		refused := func(c *api.Client, want string) {
			t.Helper()
			_, err := c.StartTask(m.ctx(), api.StartTask{Steps: []api.TaskStep{step}})
			if !strings.Contains(fmt.Sprint(err), want) || m.state().LookupApp("blog").DataRollback != nil {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		refused(h.As(h.AgentToken(h.Client, cluster.RestrictionAgent)), "agent")
		refused(h.As(h.AgentToken(h.Client, "", "blog")), "limited to other apps")
		for _, u := range m.users {
			if u.title == "viewer" {
				refused(u.clientOf(h), "permission denied")
			}
		}
		m.must(m.linkTo("staging", "db"), m.settle())
		refused(h.Client, "have changed since")
		step.DataRollback.Databases = []cluster.AppName{"shop-db"}
		refused(h.Client, "no database that blog is linked to")
		step.DataRollback = &api.DataRollback{}
		m.must(m.build("blog", api.DeploySource{Archive: servertest.SourceArchive(t, servertest.Procfile("web: ok\nrelease: ok\n"))}))
		refused(h.Client, "older than the migrations of v3")
		m.must(m.linkTo("blog", "shop-db"), m.settle())
		refused(h.Client, "did not record it")
	})
}

func TestADataRollbackOfAProtectedServiceNeedsAnOperatorAndOutlastsAnApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, oneServer)}
		h, services := m.leader(), modelServices(0, 1)
		services[0] = strings.Replace(services[0], "ports:", "x-paas: {release: [ok]}, ports:", 1)
		v, err := m.mounted("shop-db")
		m.must(err)
		good := m.write(v)
		m.must(m.applyServices(services, m.confirm), m.settle())
		m.write(v)
		developer, in := h.As(h.AgentToken(h.Client, "")), api.PreviewRequest{DataRollback: &api.DataRollback{}}
		m.must(servertest.ErrorOf(developer.Preview(m.ctx(), "shop-web", in)))
		m.must(servertest.ErrorOf(h.Server.Store.Propose(m.ctx(), command.UpdateProject{By: control.Platform(), Name: "shop", Protected: new(true)})))
		if _, err := developer.Preview(m.ctx(), "shop-web", in); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("a developer gets %v", err)
		}
		m.must(servertest.ErrorOf(m.swapData("shop-web", api.DataRollback{}, 0)), m.apply(0, 0), m.settle(), m.wantContent("shop-db", good))
	})
}

func TestADataRollbackStaysOnceWebHasServed(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, oneServer)}
		deploy := func(text string) error {
			return m.build("blog", api.DeploySource{Archive: servertest.SourceArchive(t, servertest.Procfile(text))})
		}
		scale := func(n int) error {
			return servertest.ErrorOf(m.client().Scale(m.ctx(), "blog", api.Scale{Changes: []api.ScaleChange{{Type: "worker", Quantity: n}}}))
		}
		m.must(deploy("web: ok\nworker: ok\n"), scale(0), deploy("web: ok\nworker: crash 1\n"))
		_, good, _, err := m.backUpAndDamage("db")
		m.must(err, deploy("web: ok\nworker: crash 1\nrelease: ok\n"), scale(1))
		servertest.PassTime(time.Minute)
		m.wantError(m.leader().AwaitTask(m.begin()).Error, "is not healthy")
		m.must(m.wantContent("db", good))
	})
}

func TestARevertedUndoOfADataRollbackNamesItsVolumeAndCanBeRetried(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		undo, err := m.swapData("blog", api.DataRollback{}, 0)
		m.must(err)
		m.crash("blog v5")
		m.wantError(servertest.ErrorOf(m.swapData("blog", undo, 0)), "UTC stay behind in volume")
		m.must(m.wantContent("db", m.good), servertest.ErrorOf(m.swapData("blog", undo, 0)), m.wantContent("db", m.bad))
	})
}

func TestADataRollbackLosesNoUnconfirmedMigrationOfAnotherApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		migrate := func(command string) error {
			return m.build("staging", api.DeploySource{Archive: servertest.SourceArchive(t, servertest.Procfile("web: ok\nrelease: "+command+"\n"))})
		}
		m.must(m.linkTo("staging", "db"), m.settle())
		_, step, err := m.confirmData("blog", api.DataRollback{})
		m.must(err, migrate("ok"))
		m.wantError(servertest.ErrorOf(m.client().StartTask(m.ctx(), api.StartTask{Steps: []api.TaskStep{step}})), "have changed since")

		disk := m.disk()
		disk.With(func() { disk.Hang = true })
		id := m.begin()
		// Like a push, this deployment is not a task, so no lock delays it. It ends with the test.
		direct := pipeline.Pipeline{Deployer: m.leader().Server.Components().Deployer}
		tree := pipeline.Archive(servertest.SourceArchive(t, servertest.Procfile("web: ok\nrelease: hang\n")))
		request := pipeline.Request{App: "staging", Source: pipeline.Source{Tree: tree}}
		go func() { _, _ = direct.Deploy(control.AsPlatform(t.Context()), control.NewReport(nil), request) }()
		servertest.PassTime(time.Minute)
		if x := m.state().ActiveDeployment("staging"); x == nil || !x.CommandAt.IsZero() {
			t.Fatalf("the release command has not waited: %+v", x)
		}
		m.leader().WantTask(id, cluster.TaskCancelled)
		servertest.PassTime(20 * time.Second)
		if m.state().ActiveDeployment("staging").CommandAt.IsZero() {
			t.Error("the release command still waits")
		}
		m.wantError(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)), "is running its release command")
	})
}

func TestADataRollbackStopsOneOffCommands(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, threeServers, "ok")
		c, hang, attached := m.client(), []string{"hang"}, make(chan error, 1)
		m.must(servertest.ErrorOf(c.StartRun(m.ctx(), "blog", api.StartRun{Command: hang})))
		go func() {
			attached <- servertest.ErrorOf(c.Run(m.ctx(), mesh.RunRequest{App: "blog", Command: hang}, &control.OutputTerminal{Out: io.Discard}))
		}()
		servertest.PassTime(time.Second)
		m.must(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)))
		if runs, err := c.Runs(m.ctx(), "blog"); err != nil || len(runs) > 0 {
			t.Fatalf("got %+v, %v", runs, err)
		}
		m.wantError(<-attached, "is being rolled back")
	})
}

func (m migrated) wantWarning(in api.DataRollback, text string) {
	m.t.Helper()
	p, _, err := m.confirmData("blog", in)
	m.must(err)
	if !strings.Contains(fmt.Sprint(p.Warnings), text) {
		m.t.Errorf("got %q, want %q", p.Warnings, text)
	}
}

func TestADataRollbackIsUndoneOnlyWithAVersion(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		undo, err := m.swapData("blog", api.DataRollback{}, 0)
		m.must(err)
		m.wantError(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)), "an undo needs a version")
		m.wantWarning(undo, "this is an undo")
		_, good, _, err := m.backUpAndDamage("db")
		m.must(err, servertest.ErrorOf(m.client().Rollback(m.ctx(), "blog", api.Rollback{To: 3})), m.settle())
		m.wantWarning(api.DataRollback{To: 2, Before: 5}, "keeps the changes of v3, v4")
		m.must(servertest.ErrorOf(m.swapData("blog", api.DataRollback{}, 0)), m.wantContent("db", good))
	})
}

func TestADataRollbackSwapsTwoDatabasesTogether(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, threeServers)}
		m.must(servertest.ErrorOf(m.client().Link(m.ctx(), "blog", api.CreateLink{To: "shop-db", Variable: "SHOP_URL"})), m.settle())
		v, older, _, err := m.backUpAndDamage("shop-db")
		m.must(err)
		m.good, m.bad, err = m.migrate("blog", "db", "ok")
		m.must(err, m.settle())
		newer := m.write(v)
		m.crash("blog v5")
		m.wantFailure(m.begin(), "any writes to shop-db")
		m.must(m.wantContent("shop-db", newer))
		undo, err := m.swapData("blog", api.DataRollback{}, 6)
		m.must(err, m.wantContent("db", m.good), m.wantContent("shop-db", older))
		m.must(servertest.ErrorOf(m.swapData("blog", undo, 0)), m.wantContent("db", m.bad), m.wantContent("shop-db", newer))
	})
}

func TestADataRollbackLeavesADatabaseThatWasNotUsedYet(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, oneServer)}
		m.must(m.linkTo("blog", "shop-db"), m.settle())
		_, _, err := m.migrate("blog", "shop-db", "ok")
		m.must(err, servertest.ErrorOf(m.client().Link(m.ctx(), "blog", api.CreateLink{To: "db", Variable: "LATER_URL"})), m.settle())
		p, _, err := m.confirmData("blog", api.DataRollback{})
		m.must(err)
		if !strings.Contains(fmt.Sprint(p.Data.Lines()), "db stays, because v4 did not use it yet") {
			t.Error(p.Data.Lines())
		}
	})
}

func TestADataRollbackHidesAndProtectsOtherLinkedApps(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newMigrated(t, oneServer, "ok")
		h, in := m.leader(), api.PreviewRequest{DataRollback: &api.DataRollback{}}
		m.must(servertest.ErrorOf(h.Client.Link(m.ctx(), "shop-web", api.CreateLink{To: "db", Variable: "BLOG_URL"})), m.settle())
		developer := h.As(h.AgentToken(h.Client, "", "blog", "db"))
		p, err := developer.Preview(m.ctx(), "blog", in)
		m.must(err)
		if text := fmt.Sprint(p.Data, p.Warnings); strings.Contains(text, "shop-web") || !strings.Contains(text, "no role") {
			t.Error(text)
		}
		m.must(servertest.ErrorOf(h.Server.Store.Propose(m.ctx(), command.UpdateProject{By: control.Platform(), Name: "shop", Protected: new(true)})))
		m.wantError(servertest.ErrorOf(developer.Preview(m.ctx(), "blog", in)), "protected project")
	})
}
