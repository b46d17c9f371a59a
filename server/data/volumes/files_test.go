package volumes

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

func uploading(volume cluster.VolumeName, path string) func(*world) error {
	return func(w *world) error {
		return w.VolumeFiles.UploadVolumeFile(w.Context(), "blog", volume, api.UploadVolumeFile{Path: path, Content: strings.NewReader("new")})
	}
}

func exporting(app cluster.AppName, volume cluster.VolumeName) func(*world) error {
	return func(w *world) error { return w.VolumeFiles.DownloadVolume(w.Context(), app, volume, io.Discard) }
}

func TestRefusedAccessToFilesChangesNothing(t *testing.T) {
	database := func(w *world) { w.addDatabase() }
	moving := func(w *world) {
		w.A.SetFaults(datatest.Faults{SlowFirstPass: true})
		w.startCopy(moveToB())
	}
	oldNode := func(w *world) {
		w.A.Disconnect()
		w.A.Level = mesh.LevelVolumeFiles - 1
		w.A.Connect()
	}
	importing := func(app cluster.AppName, volume cluster.VolumeName) func(*world) error {
		return func(w *world) error {
			return w.VolumeFiles.ImportVolume(w.Context(), app, volume, strings.NewReader("new"), nil)
		}
	}
	conflict := cluster.KindConflict
	testRefusals(t, map[string]refusal{
		"import into a database":     {database, importing("db", "valkey-8"), conflict, "paas databases import db FILE"},
		"export of a database":       {database, exporting("db", "valkey-8"), conflict, "paas databases import db FILE"},
		"import into a directory":    {(*world).addDirectory, importing("blog", "music"), conflict, "/mnt/big/music"},
		"export of a new directory":  {(*world).addDirectory, exporting("blog", "music"), conflict, "no replica has mounted"},
		"import during a move":       {moving, importing("blog", "data"), conflict, "is in progress"},
		"upload during a move":       {moving, uploading("data", "file"), conflict, "is in progress"},
		"export of a partial copy":   {moving, exporting("blog", "data-old"), conflict, "a copy into volume data-old"},
		"upload into an unused one":  {func(w *world) { w.create("empty") }, uploading("empty", "file"), conflict, "no replica has used"},
		"upload outside of it":       {nil, uploading("data", "a/../../b"), cluster.KindInvalid, "is not valid"},
		"upload with a null byte":    {nil, uploading("data", "a\x00b"), cluster.KindInvalid, "is not valid"},
		"upload to an older node":    {oldNode, uploading("data", "file"), conflict, "too old"},
		"export from an absent node": {func(w *world) { w.A.Disconnect() }, exporting("blog", "data"), cluster.KindUnavailable, "node a"},
		"export from an unknown app": {nil, exporting("shop", "data"), cluster.KindNotFound, "shop"},
	})
}

func TestAnUploadFailsIfAMoveBeginsDuringIt(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.SetFaults(datatest.Faults{SlowWrites: true})
		upload := w.Start(func(context.Context) error { return uploading("data", "file")(w) })
		datatest.Pass(time.Second)
		w.mustCopyData(moveToB())
		w.ClearFaults()
		w.WantError(upload.Wait(), cluster.KindConflict, "moved or replaced during the upload")
	})
}

func TestAnUnusedVolumeIsExportedAsAnEmptyArchive(t *testing.T) {
	withWorld(t, func(w *world) {
		w.create("empty")
		var out bytes.Buffer
		w.Must(w.VolumeFiles.DownloadVolume(w.Context(), "blog", "empty", &out))
		if out.Len() == 0 {
			w.T.Error("the export lacks the end of an archive")
		}
		if _, err := tar.NewReader(&out).Next(); err != io.EOF {
			w.T.Errorf("the first entry returns %v, want the end", err)
		}
	})
}

func TestTheFilesOfADestroyedAppCanBeExported(t *testing.T) {
	withWorld(t, func(w *world) {
		w.Propose(command.DestroyApp{By: control.Platform(), Name: "blog"})
		w.Await("the app is gone", func(st *cluster.State) bool { return st.LookupApp("blog") == nil })
		var out strings.Builder
		w.Must(w.VolumeFiles.DownloadVolume(w.Context(), "blog", "data", &out))
		if out.String() != "old" {
			w.T.Errorf("the export is %q", &out)
		}
		w.AwaitEvent("files exported from volume data of the destroyed app blog")
	})
}
