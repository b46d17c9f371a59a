//go:build slow

package hints

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/server/servertest"
)

// blogWithVolume deploys blog with the volume data on the server's node.
func blogWithVolume(w *world) {
	w.deploy("blog")
	w.Agent.Disk.Write(w.GiveVolume("data").ID, servertest.FilesNamed("first"))
}

// secondNode adds the node other.
func secondNode(w *world) { w.other = w.AddNode("other") }

// startRestore begins a restore of blog in place, which waits for the replica's end until the gate "end" opens.
func startRestore(w *world) *process {
	w.CreateApp("blog")
	w.MustDeploy("blog", servertest.Procfile("web: linger end"))
	w.Agent.OpenGate("end")
	w.Agent.Disk.Write(w.GiveVolume("data").ID, servertest.FilesNamed("first"))
	w.must("paas volumes backup data -a blog")
	w.Agent.CloseGate("end")
	restore := w.start("paas volumes restore data --in-place --yes -a blog")
	w.Await("the restore stops blog", func() bool { return w.Server.Store.State().LookupApp("blog").Stops("web") })
	return restore
}

// finishRestore lets a restore of startRestore end, and requires its success.
func finishRestore(w *world, restore *process) result {
	w.Agent.OpenGate("end")
	r := restore.wait()
	if r.exit != 0 {
		w.t.Errorf("the restore exited with %d", r.exit)
	}
	return r
}

// duringRestore returns the result of a command that runs while blog is being restored.
func duringRestore(line string) func(*world) result {
	return func(w *world) result {
		restore := startRestore(w)
		r := w.run(line)
		finishRestore(w, restore)
		return r
	}
}

// strandedVolume gives blog a volume with a backup on a node that is then lost.
func strandedVolume(w *world) {
	secondNode(w)
	w.deploy("blog")
	w.must("paas volumes create data --node other -a blog", "paas volumes attach data /data -a blog")
	w.other.Agent.Disk.Write(w.AwaitVolume("data", "is used", servertest.InUse).ID, servertest.FilesNamed("first"))
	w.must("paas volumes backup data -a blog")
	w.other.StopAgent()
	w.AwaitVolume("data", "is on a node that is down", func(v *api.VolumeInfo) bool { return v.NodeDown })
}

func hasFirstFile(w *world) {
	if got := w.Agent.Disk.Read(w.AwaitVolume("data", "is used", servertest.InUse).ID); !strings.Contains(got, "first") {
		w.t.Errorf("the volume has %.40q", got)
	}
}

func TestHintsDuringARestore(t *testing.T) {
	runRows(t, []row{
		{name: "status", provoke: duringRestore("paas status -a blog"), warns: true,
			says: []string{"stopped for the restore of volume data in place"}, omits: []string{"ps start"},
			follow: []string{}, resolved: shows("paas status -a blog", "healthy")},
		{name: "restart", provoke: duringRestore("paas restart -a blog"), omits: []string{"ps start"}},
		{name: "stop", provoke: duringRestore("paas ps stop --detach -a blog"), warns: true, omits: []string{"ps start"},
			follow: []string{"Next:"},
			resolved: func(w *world) {
				status := w.run("paas status -a blog")
				servertest.WantText(w.t, status.output, "stopped by tester")
				w.follow(status, "Next:", nil)
				hasFirstFile(w)
			}},
		{name: "start", warns: true, says: []string{"which a start makes fail"}, follow: []string{}, resolved: hasFirstFile,
			provoke: func(w *world) result {
				restore := startRestore(w)
				r := w.run("paas ps start --detach -a blog")
				w.Agent.OpenGate("end")
				servertest.WantText(w.t, restore.wait().output, "was started and may modify the data")
				return r
			}},
		{name: "rename", warns: true, says: []string{"volume data is restored"},
			provoke: func(w *world) result {
				restore := startRestore(w)
				w.must("paas apps rename blog journal")
				w.CreateApp("blog")
				return finishRestore(w, restore)
			},
			follow: []string{}, resolved: shows("paas status -a journal", "healthy")},
	})
}

func TestHintsAboutVolumes(t *testing.T) {
	unused := func(w *world) {
		secondNode(w)
		w.deploy("blog")
		w.must("paas volumes create data --node node-1 -a blog")
	}
	runRows(t, []row{
		{name: "the removal of a node strands a volume", given: strandedVolume, run: "paas nodes remove other --force --yes", warns: true,
			follow: []string{"restore its latest backup"}, answer: "y", resolved: hasFirstFile},
		{name: "the status of an app whose node was removed", run: "paas status -a blog", warns: true,
			given: func(w *world) {
				strandedVolume(w)
				w.must("paas nodes remove other --force --yes")
				servertest.PassTime(10 * time.Second)
			},
			follow: []string{"paas volumes orphans\n"}, answer: "y", resolved: hasFirstFile},
		{name: "a restore cannot bring back the data of a removed node", run: "paas volumes restore data --in-place --yes -a blog", warns: true,
			given: func(w *world) {
				strandedVolume(w)
				w.must("paas nodes remove other --force --yes")
			},
			says: []string{"remains on the disk of the removed node"}, omits: []string{"brings it back", "--from"},
			follow: []string{}, resolved: hasFirstFile},
		{name: "undoing a restore in place", run: "paas volumes restore data --in-place --yes -a blog", warns: true,
			given: func(w *world) {
				blogWithVolume(w)
				w.must("paas volumes backup data -a blog")
				servertest.PassTime(time.Minute) // the node reports the volume
			},
			follow: []string{"to bring it back"}, answer: "y", resolved: shows("paas volumes -a blog", "data-old-2")},
		{name: "a move without data", given: unused, run: "paas volumes move data --node other -a blog", omits: []string{"paas logs"},
			follow: []string{"destroy it", "create it"}, resolved: shows("paas volumes info data -a blog", "other")},
		{name: "a clone without data", given: unused, run: "paas volumes clone data copy -a blog", omits: []string{"paas logs"},
			fill: map[string]string{"NAME": "copy"}, resolved: shows("paas volumes -a blog", "copy")},
		{name: "a backup without data", given: unused, run: "paas volumes backup data -a blog"},
		{name: "a restore without backups", given: blogWithVolume, run: "paas volumes restore data --in-place --yes -a blog"},
		{name: "destroying an attached volume", given: blogWithVolume, run: "paas volumes destroy data -a blog --yes"},
		{name: "scaling a process with a volume", given: blogWithVolume, run: "paas scale web=2 -a blog"},
		{name: "attaching to two replicas", run: "paas volumes attach data /data -a blog",
			given: func(w *world) {
				w.deploy("blog")
				w.must("paas scale web=2 -a blog", "paas volumes create data -a blog")
			}},
		{name: "attaching an unknown volume", given: func(w *world) { w.deploy("blog") }, run: "paas volumes attach data /data -a blog",
			resolved: func(w *world) {
				w.follow(w.run("paas volumes -a blog"), "Next:", nil)
				w.must("paas volumes attach data /data -a blog")
			}},
		{name: "the step after creating a volume", given: after(), run: "paas volumes create data -a blog", warns: true,
			follow: []string{"Next:"}, fill: map[string]string{"PATH": "/data"},
			resolved: func(w *world) { w.AwaitVolume("data", "is used", servertest.InUse) }},
	})
}

func TestTheDashboardOffersNoStartDuringARestore(t *testing.T) {
	isolate(t)
	servertest.InBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		u := servertest.SignInToDashboard(w.Host)
		wantPages := func(text string, startable bool) {
			t.Helper()
			for _, path := range []string{"/apps/blog", "/apps/blog/scale"} {
				page, err := servertest.ReadPage(u.Web, "https://"+w.Server.Addr().String()+path, "")
				w.Must(err)
				servertest.WantText(t, page, text)
				if got := strings.Contains(page, "/apps/blog/start"); got != startable {
					t.Errorf("%s offers a start: %t", path, got)
				}
			}
		}
		restore := startRestore(w)
		wantPages("topped for the restore of volume data in place", false)
		w.must("paas ps stop --detach -a blog")
		if r := finishRestore(w, restore); strings.Contains(r.output, "Starting blog") {
			t.Error("the restore claims to start a stopped app")
		}
		wantPages("topped by tester", true)
	})
}
