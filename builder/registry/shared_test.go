package registry

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"paas/cluster"
)

func inChunks(data []byte, size int) Layer {
	return func(to io.Writer) (err error) {
		for chunk := range slices.Chunk(data, size) {
			if _, err = to.Write(chunk); err != nil {
				break
			}
		}
		return err
	}
}

func TestCompressionIsOneGzipStreamThatDependsOnlyOnItsInput(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	data := make([]byte, (maxBlocks+1)*blockBytes+7)
	for i := range data {
		data[i] = byte(rand.N(4))
	}
	for _, size := range []int{0, 1, blockBytes, blockBytes + 1, len(data)} {
		var outputs [2]bytes.Buffer
		for i, chunk := range []int{777, len(data)} {
			runtime.GOMAXPROCS(1 + i*maxBlocks)
			if err := compress(t.Context(), &outputs[i], inChunks(data[:size], chunk)); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(outputs[0].Bytes(), outputs[1].Bytes()) {
			t.Errorf("%d bytes: the outputs differ", size)
		}
		z, err := gzip.NewReader(&outputs[0])
		if err != nil {
			t.Fatal(err)
		}
		z.Multistream(false)
		if got, err := io.ReadAll(z); err != nil || !bytes.Equal(got, data[:size]) || outputs[0].Len() > 0 {
			t.Errorf("%d bytes: got %d, %v", size, len(got), err)
		}
	}
}

// countedLayer returns a layer, and the number of times that it was read.
func countedLayer(text string) (SharedLayer, *atomic.Int32) {
	reads := new(atomic.Int32)
	return SharedLayer{DiffID: digestOf([]byte(text)), Write: func(to io.Writer) error {
		reads.Add(1)
		return inChunks([]byte(text), 1)(to)
	}}, reads
}

func (r *Registry) mustShare(t *testing.T, repository string, layers ...SharedLayer) {
	t.Helper()
	digest, err := r.AddShared(t.Context(), repository, []byte("{}"), layers)
	if err != nil || !r.Has(t.Context(), cluster.Image{Repository: repository, Digest: digest}) {
		t.Errorf("%s has no complete image: %v", repository, err)
	}
}

func TestSharedLayerIsReadOnlyWhenItsBlobIsMissing(t *testing.T) {
	r := acceptingPushes(t)
	layer, reads := countedLayer("base")
	var all sync.WaitGroup
	all.Go(func() { r.mustShare(t, "apps/a", layer, layer) })
	all.Go(func() { r.mustShare(t, "apps/b", layer) })
	err := r.Prepare(t.Context(), []SharedLayer{layer})
	all.Wait()
	if err != nil || reads.Load() != 1 {
		t.Fatalf("%d reads, %v", reads.Load(), err)
	}
	blob := r.contents.file(cluster.Content{Digest: r.contents.indexed(layer.DiffID).Digest})
	for name, lose := range map[string]func() error{
		"truncated blob":  func() error { return os.Truncate(blob, 3) },
		"truncated index": func() error { return os.Truncate(r.contents.indexFile(layer.DiffID), 3) },
		"collected":       func() error { _, err := r.Drop(t.Context(), nil); return err },
	} {
		reads.Store(0)
		err := lose()
		r.mustShare(t, "apps/a", layer)
		if err != nil || reads.Load() != 1 {
			t.Errorf("%s: %d reads, %v", name, reads.Load(), err)
		}
	}
	if _, err := r.Drop(t.Context(), nil); err != nil || r.contents.indexed(layer.DiffID).Digest != "" {
		t.Errorf("the index outlives the blob: %v", err)
	}
}

func TestSharedLayerUsesABlobThatTheEnginePushed(t *testing.T) {
	r := acceptingPushes(t)
	r.put(t, "apps/a", "not gzip")
	r.put(t, "apps/a", gzipHeader)
	layer, reads := countedLayer("base")
	layer.Blobs = []string{"../x", digestOf(nil), digestOf([]byte("not gzip")), digestOf([]byte(gzipHeader))}
	r.mustShare(t, "apps/b", layer)
	if got := r.contents.indexed(layer.DiffID).Digest; got != layer.Blobs[3] || reads.Load() != 0 {
		t.Errorf("blob %s after %d reads", got, reads.Load())
	}
}

func TestFailedLayerLeavesNothing(t *testing.T) {
	r := acceptingPushes(t)
	err := r.Prepare(t.Context(), []SharedLayer{{DiffID: digestOf(nil), Write: func(to io.Writer) error {
		return errors.Join(inChunks(make([]byte, 2*blockBytes), blockBytes)(to), io.ErrUnexpectedEOF)
	}}})
	if left, _ := filepath.Glob(filepath.Join(r.contents.root, "*/*")); !errors.Is(err, io.ErrUnexpectedEOF) || len(left) > 0 {
		t.Errorf("%v left %v", err, left)
	}
}
