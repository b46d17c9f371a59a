package chunk

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"
)

var testKeys = sync.OnceValues(func() (*Keys, error) { return NewKeys("key", "archive") })

// shelf keeps packs in memory, and the newest manifest.
type shelf struct {
	t        rapid.TB
	keys     *Keys
	packs    map[string][]byte
	last     *Manifest
	added    int // bytes, by the last backup
	requests atomic.Int64
}

func newShelf(t rapid.TB) *shelf {
	keys, err := testKeys()
	if err != nil {
		t.Fatal(err)
	}
	return &shelf{t: t, keys: keys, packs: map[string][]byte{}}
}

func (s *shelf) source(_ context.Context, pack string, offset int64, buf []byte, check func() error) error {
	s.requests.Add(1)
	if _, err := bytes.NewReader(s.packs[pack]).ReadAt(buf, offset); err != nil {
		return err
	}
	return check()
}

func (s *shelf) config() Config {
	return Config{Keys: s.keys, Base: s.last, Source: s.source, Intact: func(pack string) bool { return s.packs[pack] != nil },
		Sink: func(_ context.Context, content []byte) (string, error) {
			name := strconv.Itoa(len(s.packs))
			s.packs[name], s.added = slices.Clone(content), s.added+len(content)
			return name, nil
		}}
}

func (s *shelf) write(fill func(*Writer) error) *Manifest {
	s.t.Helper()
	s.added = 0
	m, err := Write(context.Background(), s.config(), fill)
	var encoded []byte
	if err == nil {
		encoded, err = m.Encode()
	}
	if err == nil {
		s.last, err = Decode(encoded)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return s.last
}

// backUp writes data in calls of a given size.
func (s *shelf) backUp(data []byte, size int) *Manifest {
	return s.write(func(w *Writer) (err error) {
		for part := range slices.Chunk(data, size) {
			_, err = w.Write(part)
		}
		return err
	})
}

func (s *shelf) read(m *Manifest) ([]byte, error) {
	var got bytes.Buffer
	err := Reader{Keys: s.keys, Source: s.source, Later: func() *Manifest { return s.last }}.Read(context.Background(), m, &got)
	return got.Bytes(), err
}

func (s *shelf) want(m *Manifest, data []byte) {
	s.t.Helper()
	if got, err := s.read(m); err != nil || !bytes.Equal(got, data) {
		s.t.Fatalf("read %d bytes that differ from the %d written: %v", len(got), len(data), err)
	}
}

func noise(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

func TestAnInsertionStoresOnlyTheChunksAroundIt(t *testing.T) {
	s, data := newShelf(t), noise(1, 20<<20)
	first := s.backUp(data, 32<<10)
	changed := slices.Concat(data[:9<<20], []byte("new"), data[9<<20:])
	second := s.backUp(changed, 3<<20+1)
	if s.added > maxChunkBytes || len(first.Packs) != len(data)/packBytes+1 {
		t.Errorf("3 bytes added %d to %d packs", s.added, len(first.Packs))
	}
	s.want(first, data)
	if s.requests.Load() > 16 {
		t.Errorf("20 MiB took %d requests", s.requests.Load())
	}
	s.want(second, changed)
}

func TestStreamsOfAnySizeAreReadBack(t *testing.T) {
	s := newShelf(t)
	for _, size := range []int{0, 1, minChunkBytes - 1, minChunkBytes, minChunkBytes + 1, maxChunkBytes, 3*maxChunkBytes + 1} {
		for _, data := range [][]byte{noise(2, size), make([]byte, size), bytes.Repeat([]byte{'a'}, size)} {
			s.want(s.backUp(data, 1000), data)
			s.backUp(data, max(1, size))
			if s.added > size/2 {
				t.Errorf("the same %d bytes added %d", size, s.added)
			}
		}
	}
}

func TestPacksRevealNothingAndBelongToOneArchive(t *testing.T) {
	s, other, data := newShelf(t), newShelf(t), noise(3, 1000)
	other.keys, _ = NewKeys("key", "another archive")
	m := s.backUp(data, 1000)
	if bytes.Contains(s.packs["0"], data[100:120]) || other.backUp(data, 1000).Chunks[0].ID == m.Chunks[0].ID {
		t.Error("the pack or the ID reveals the content")
	}
	other.packs = s.packs
	if got, err := other.read(m); !errors.Is(err, ErrDamaged) || len(got) > 0 {
		t.Errorf("another archive read %d bytes: %v", len(got), err)
	}
}

func TestTheNextBackupReplacesALostPackAlsoForEarlierBackups(t *testing.T) {
	s, data := newShelf(t), noise(4, 10<<20)
	first := s.backUp(data, 32<<10)
	s.packs["1"][5000] ^= 1
	if got, err := s.read(first); !errors.Is(err, ErrDamaged) || !bytes.HasPrefix(data, got) {
		t.Fatalf("a changed bit gave %d bytes, %v", len(got), err)
	}
	lost := len(s.packs["1"])
	s.packs["1"] = nil
	s.want(s.backUp(data, 32<<10), data)
	if s.added != lost {
		t.Errorf("added %d bytes for a pack of %d", s.added, lost)
	}
	s.want(first, data)
}

func TestAMostlyUnusedPackIsGivenUp(t *testing.T) {
	s, data := newShelf(t), noise(5, 6<<20)
	s.backUp(data, 32<<10)
	s.backUp(data[:1<<20], 32<<10)
	m := s.backUp(data[:1<<20], 32<<10)
	s.want(m, data[:1<<20])
	if slices.ContainsFunc(m.Packs, func(p Pack) bool { return p.Name == "0" }) {
		t.Errorf("1 MiB needs the packs %v", m.Packs)
	}
}

func TestAPackThatCannotBeStoredStopsTheBackup(t *testing.T) {
	for _, size := range []int64{1, 1 << 40} {
		c := newShelf(t).config()
		c.Sink = func(context.Context, []byte) (string, error) { return "", io.ErrShortWrite }
		m, err := Write(t.Context(), c, func(w *Writer) error {
			_, err := io.CopyN(w, rand.NewChaCha8([32]byte{}), size)
			return err
		})
		if m != nil || !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("%d bytes: got %v, %v", size, m, err)
		}
	}
}

func FuzzManifestsAreReadOrRefused(f *testing.F) {
	s := newShelf(f)
	encoded, _ := s.backUp([]byte("some rows"), 4).Encode()
	f.Add(encoded)
	f.Fuzz(func(t *testing.T, encoded []byte) {
		if m, err := Decode(encoded); err == nil {
			if got, err := s.read(m); err == nil && int64(len(got)) != m.Data.Bytes() {
				t.Errorf("read %d of %d bytes", len(got), m.Data.Bytes())
			}
		}
	})
}
