//go:build slow

package integration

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
	"paas/server/servertest"
	"paas/store/command"
)

// wantVolumes waits until blog has exactly these volumes, which are written as "NAME=FILES".
func wantVolumes(h *servertest.Host, want ...string) {
	h.T.Helper()
	h.Await("blog has the volumes "+strings.Join(want, ", "), func() bool {
		var got []string
		for v := range h.Server.Store.State().VolumesOf("blog") {
			got = append(got, string(v.Name)+"="+h.Agent.Disk.Read(v.ID))
		}
		slices.Sort(got)
		return slices.Equal(got, slices.Sorted(slices.Values(want)))
	})
}

func wantEventText(h *servertest.Host, text string) {
	h.T.Helper()
	events, err := h.Client.Events(h.T.Context(), "", 200)
	if !slices.ContainsFunc(events, func(e cluster.Event) bool { return strings.Contains(e.Text, text) }) {
		h.T.Errorf("no event has %q; %v", text, err)
	}
}

func mustImport(h *servertest.Host, files string) {
	h.T.Helper()
	if err := h.Client.ImportVolume(h.T.Context(), "blog", "data", strings.NewReader(files), nil); err != nil {
		h.T.Fatal(err)
	}
}

// withOldFiles returns a host whose app blog runs with the volume data.
func withOldFiles(t *testing.T) *servertest.Host {
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	h.Agent.Disk.Write(h.GiveVolume("data").ID, "old")
	h.Await("only the replica with the volume runs", func() bool { return h.Agent.Running("blog") == 1 })
	return h
}

func TestAFailedImportChangesNothing(t *testing.T) {
	failures := map[string]func(*servertest.Host, *io.PipeWriter, context.CancelFunc){
		"the source fails": func(_ *servertest.Host, w *io.PipeWriter, _ context.CancelFunc) {
			w.CloseWithError(errors.New("ssh has died"))
		},
		"the client goes away":  func(_ *servertest.Host, _ *io.PipeWriter, interrupt context.CancelFunc) { interrupt() },
		"the leader is changed": func(h *servertest.Host, _ *io.PipeWriter, _ context.CancelFunc) { h.Restart() },
		"it is cancelled": func(h *servertest.Host, _ *io.PipeWriter, _ context.CancelFunc) {
			h.Propose(command.DestroyVolume{By: command.By{Actor: "ann", At: time.Now()}, App: "blog", Name: "data-old"})
		},
	}
	for name, fail := range failures {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h, result := withOldFiles(t), make(chan error, 1)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			r, w := io.Pipe()
			defer w.Close()
			go func(c *api.Client) { result <- c.ImportVolume(ctx, "blog", "data", r, nil) }(h.Client)
			_, _ = w.Write([]byte("a part")) // the next line shows whether it has arrived
			wantVolumes(h, "data=old", "data-old=a part")
			if n := h.Agent.Running("blog"); n != 1 {
				t.Errorf("%d replicas run during the upload", n)
			}
			fail(h, w, interrupt)
			wantVolumes(h, "data=old")
			h.Await("the request ends, although its source blocks", func() bool { return len(result) > 0 })
			if <-result == nil {
				t.Error("the import has succeeded")
			}
			h.AwaitVolume("data", "is used", servertest.InUse)
			mustImport(h, "new")
			wantVolumes(h, "data=new", "data-old=old")
		})
	}
}

func TestFilesOfAVolumeAreExportedAndRecorded(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := withOldFiles(t), t.Context()
		if _, err := h.Client.BackUp(ctx, "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		var file, backup bytes.Buffer
		err := errors.Join(h.Client.UploadVolumeFile(ctx, "blog", "data", api.UploadVolumeFile{Path: "/a b/ü%", Content: strings.NewReader("new")}),
			h.Client.DownloadVolumeFile(ctx, "blog", "data", "f", &file), h.Client.DownloadBackup(ctx, "blog", "data", api.DownloadBackup{}, &backup))
		if err != nil || file.String() != "new" || backup.String() != "old" {
			t.Errorf("the file is %q, and the backup %q; %v", &file, &backup, err)
		}
		archive, err := h.Client.ExportVolume(ctx, "blog", "data")
		if err != nil {
			t.Fatal(err)
		}
		defer archive.Close()
		if got, err := io.ReadAll(archive); string(got) != "new" || err != nil {
			t.Errorf("the export is %q, %v", got, err)
		}
		if _, err := h.Client.VolumeFiles(ctx, "blog", "data", "a/../..", ""); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("a path that leads out: %v", err)
		}
		for _, text := range []string{`upload of "a b/ü%" into volume data`, `download of "f"`, "download of the backup", "files exported"} {
			wantEventText(h, text)
		}
	})
}

func TestAnExportThatBreaksIsAnError(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := withOldFiles(t)
		h.Agent.Disk.With(func() { h.Agent.Disk.Breaks = true })
		archive, err := h.Client.ExportVolume(t.Context(), "blog", "data")
		if err != nil {
			t.Fatal(err)
		}
		defer archive.Close()
		if got, err := io.ReadAll(archive); err == nil {
			t.Errorf("the export has ended well with %q", got)
		}
	})
}
