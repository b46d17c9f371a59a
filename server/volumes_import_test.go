package server

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// wantVolumes waits until blog has exactly these volumes, which are written as "NAME=FILES".
func (h *host) wantVolumes(want ...string) {
	h.t.Helper()
	h.await("blog has the volumes "+strings.Join(want, ", "), func() bool {
		var got []string
		for v := range h.server.Store.State().VolumesOf("blog") {
			got = append(got, string(v.Name)+"="+h.agent.disk.read(v.ID))
		}
		slices.Sort(got)
		return slices.Equal(got, slices.Sorted(slices.Values(want)))
	})
}

func (h *host) wantEventText(text string) {
	h.t.Helper()
	events, err := h.client.Events(h.t.Context(), "", 200)
	if !slices.ContainsFunc(events, func(e cluster.Event) bool { return strings.Contains(e.Text, text) }) {
		h.t.Errorf("no event has %q; %v", text, err)
	}
}

func (h *host) mustImport(files string) {
	h.t.Helper()
	if err := h.client.ImportVolume(h.t.Context(), "blog", "data", strings.NewReader(files), nil); err != nil {
		h.t.Fatal(err)
	}
}

// withOldFiles returns a host whose app blog runs with the volume data.
func withOldFiles(t *testing.T) *host {
	h := newHost(t)
	h.createApp("blog")
	h.mustDeploy("blog", procfile("web: ok\n"))
	h.agent.disk.write(h.giveVolume("data").ID, "old")
	h.await("only the replica with the volume runs", func() bool { return h.agent.running("blog") == 1 })
	return h
}

func TestAnImportReplacesAVolumeInEveryState(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, by := newHost(t), command.By{Actor: "ann", At: time.Now()}
		h.createApp("blog")
		h.propose(command.CreateVolume{By: by, App: "blog", Name: "data"})
		h.propose(command.AttachVolume{By: by, App: "blog", Name: "data", Process: "web", Path: "/data"})
		h.mustImport("no release")
		h.wantVolumes("data=no release")

		h.mustDeploy("blog", procfile("web: ok\n"))
		h.mustImport("running")
		h.wantVolumes("data=running", "data-old=no release")
		if v, _ := h.client.Volume(t.Context(), "blog", "data"); !inUse(v) || v.Path != "/data" {
			t.Errorf("the import has returned with %+v", v)
		}
		h.wantEventText("volume data imported; its old data is")

		h.scale("blog", "web", 0)
		h.mustImport("no replicas")
		if n := h.agent.running("blog"); n != 0 {
			t.Errorf("the import has started %d replicas", n)
		}
		h.propose(command.DetachVolume{By: by, App: "blog", Name: "data"})
		h.mustImport("detached")
		h.wantVolumes("data=detached", "data-old=no release", "data-old-2=running", "data-old-3=no replicas")
	})
}

func TestAFailedImportChangesNothing(t *testing.T) {
	failures := map[string]func(*host, *io.PipeWriter, context.CancelFunc){
		"the source fails":      func(_ *host, w *io.PipeWriter, _ context.CancelFunc) { w.CloseWithError(errors.New("ssh has died")) },
		"the client goes away":  func(_ *host, _ *io.PipeWriter, interrupt context.CancelFunc) { interrupt() },
		"the leader is changed": func(h *host, _ *io.PipeWriter, _ context.CancelFunc) { h.restart() },
		"it is cancelled": func(h *host, _ *io.PipeWriter, _ context.CancelFunc) {
			h.propose(command.DestroyVolume{By: command.By{Actor: "ann", At: time.Now()}, App: "blog", Name: "data-old"})
		},
	}
	for name, fail := range failures {
		runInBubble(t, name, func(t *testing.T) {
			h, result := withOldFiles(t), make(chan error, 1)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			r, w := io.Pipe()
			defer w.Close()
			go func(c *api.Client) { result <- c.ImportVolume(ctx, "blog", "data", r, nil) }(h.client)
			_, _ = w.Write([]byte("a part")) // the next line shows whether it has arrived
			h.wantVolumes("data=old", "data-old=a part")
			if n := h.agent.running("blog"); n != 1 {
				t.Errorf("%d replicas run during the upload", n)
			}
			fail(h, w, interrupt)
			h.wantVolumes("data=old")
			h.await("the request ends, although its source blocks", func() bool { return len(result) > 0 })
			if <-result == nil {
				t.Error("the import has succeeded")
			}
			h.awaitVolume("data", "is used", inUse)
			h.mustImport("new")
			h.wantVolumes("data=new", "data-old=old")
		})
	}
}

func TestAnImportIntoAFullDiskIsRolledBack(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := withOldFiles(t)
		h.agent.disk.with(func() { h.agent.disk.full = true })
		err := h.client.ImportVolume(t.Context(), "blog", "data", strings.NewReader("new"), nil)
		if err == nil || !strings.Contains(err.Error(), "the disk is full") {
			t.Errorf("got %v", err)
		}
		h.wantVolumes("data=old")
		h.wantEventText("the import into volume data was rolled back")
	})
}

func TestANewLeaderFinishesAnImportThatWasUploaded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, by := withOldFiles(t), command.By{Actor: "ann", At: time.Now()}
		old, _ := h.server.Store.State().Volume("blog", "data")
		h.stopAgent()
		h.propose(command.BeginVolume{By: by, App: "blog", Name: "data-old", Node: old.Node})
		target, _ := h.server.Store.State().Volume("blog", "data-old")
		h.propose(command.BeginCopy{By: by, App: "blog", Name: "data-old", Node: old.Node, Uploaded: target.ID,
			Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyImport, From: "data", InPlaceOf: old.ID}})
		h.agent.disk.with(func() { h.agent.disk.create("blog", h.server.Store.State().RefOf(target).Mount) })
		h.agent.disk.write(target.ID, "new")
		h.restart()
		h.wantVolumes("data=new", "data-old=old")
		h.awaitVolume("data", "is used", inUse)
	})
}

func TestFilesOfAVolumeAreExportedAndRecorded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := withOldFiles(t), t.Context()
		if _, err := h.client.BackUp(ctx, "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		var file, backup bytes.Buffer
		err := errors.Join(h.client.UploadVolumeFile(ctx, "blog", "data", api.UploadVolumeFile{Path: "/a b/ü%", Content: strings.NewReader("new")}),
			h.client.DownloadVolumeFile(ctx, "blog", "data", "f", &file), h.client.DownloadBackup(ctx, "blog", "data", api.DownloadBackup{}, &backup))
		if err != nil || file.String() != "new" || backup.String() != "old" {
			t.Errorf("the file is %q, and the backup %q; %v", &file, &backup, err)
		}
		archive, err := h.client.ExportVolume(ctx, "blog", "data")
		if err != nil {
			t.Fatal(err)
		}
		defer archive.Close()
		if got, err := io.ReadAll(archive); string(got) != "new" || err != nil {
			t.Errorf("the export is %q, %v", got, err)
		}
		if _, err := h.client.VolumeFiles(ctx, "blog", "data", "a/../..", ""); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("a path that leads out: %v", err)
		}
		for _, text := range []string{`upload of "a b/ü%" into volume data`, `download of "f"`, "download of the backup", "files exported"} {
			h.wantEventText(text)
		}
	})
}

func TestAnExportThatBreaksIsAnError(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := withOldFiles(t)
		h.agent.disk.with(func() { h.agent.disk.breaks = true })
		archive, err := h.client.ExportVolume(t.Context(), "blog", "data")
		if err != nil {
			t.Fatal(err)
		}
		defer archive.Close()
		if got, err := io.ReadAll(archive); err == nil {
			t.Errorf("the export has ended well with %q", got)
		}
	})
}

func TestTheVolumeOfADatabaseIsNeitherImportedNorExported(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.agent.disk.with(func() { h.agent.disk.dump = "rows" })
		if _, err := h.client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		volume := h.server.Store.State().LookupApp("db").Service.Volume()
		for _, err := range []error{h.client.ImportVolume(t.Context(), "db", volume, strings.NewReader("x"), nil),
			errorOf(h.client.ExportVolume(t.Context(), "db", volume))} {
			if e, _ := errors.AsType[*cluster.Error](err); e == nil || !strings.Contains(e.Hint, "paas databases import db FILE") {
				t.Errorf("got %v", err)
			}
		}
	})
}

func TestLargeUploadsPassThroughAFollower(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		first := makeHost(t, nil)
		first.raftTimeout = steadyLead
		g, ctx := growGroup(t, first, 3), t.Context()
		first.createApp("blog")
		c, files := g[1].client, strings.Repeat("x", 3*ReplayBytes)
		if _, err := c.CreateVolume(ctx, "blog", api.CreateVolume{Name: "data", Node: g[2].name}); err != nil {
			t.Fatal(err)
		}
		var exported bytes.Buffer
		err := errors.Join(c.ImportVolume(ctx, "blog", "data", strings.NewReader(files), nil), c.DownloadVolume(ctx, "blog", "data", &exported))
		if err != nil || exported.String() != files {
			t.Fatalf("%d bytes have returned; %v", exported.Len(), err)
		}
		disk := g[2].agent.disk
		disk.with(func() { disk.full, disk.breaks = true, true })
		if err := c.ImportVolume(ctx, "blog", "data", strings.NewReader(files), nil); err == nil || !strings.Contains(err.Error(), "disk is full") {
			t.Errorf("a refusal during the upload arrives as %v", err)
		}
		if c.DownloadVolume(ctx, "blog", "data", io.Discard) == nil {
			t.Error("an export that breaks has ended well")
		}
	})
}
