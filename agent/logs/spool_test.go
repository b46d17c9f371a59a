package logs

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"
)

// fileBytes is the size of one file in the tests' spools.
const fileBytes = 1000

func openTestSpool(t *testing.T, dir string, limit int64) (*spool, []string) {
	t.Helper()
	var seen []string
	s, err := openSpool(dir, limit, func() []byte { return []byte("mark") }, func(r []byte) { seen = append(seen, string(r)) })
	if err != nil {
		t.Fatal(err)
	}
	return s, seen
}

// TestSpoolIsAQueue: whatever is added, sent and interrupted, records come out in their
// order, each until it was sent.
func TestSpoolIsAQueue(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		dir, err := os.MkdirTemp(t.TempDir(), "spool")
		if err != nil {
			r.Fatal(err)
		}
		s, _ := openTestSpool(t, dir, spoolFiles*fileBytes)
		in := &spoolReader{spool: s}
		var want []string
		for i := range rapid.IntRange(1, 60).Draw(r, "steps") {
			switch rapid.SampledFrom([]string{"add", "add", "send", "restart", "crash"}).Draw(r, "step") {
			case "add":
				text := fmt.Sprint("record ", i, string(make([]byte, rapid.SampledFrom([]int{0, 10, fileBytes}).Draw(r, "size"))))
				if err := s.add([]byte(text)); err != nil {
					r.Fatal(err)
				}
				want = append(want, text)
			case "send":
				got, number, err := in.oldest()
				for ; string(got) == "mark"; got, number, err = in.oldest() {
					s.done(number)
				}
				if err != nil || (got == nil) != (len(want) == 0) || got != nil && string(got) != want[0] {
					r.Fatalf("step %d: %.20q, %v, want the first of %d", i, got, err, len(want))
				}
				if got != nil {
					s.done(number)
					want = want[1:]
				}
			case "crash": // in the middle of a record
				s.mu.Lock()
				last := s.segments[len(s.segments)-1]
				if _, err := s.write.WriteAt([]byte{0, 0, 0, 9, 1, 2, 3, 4, 5}, last.bytes); err != nil {
					r.Fatal(err)
				}
				s.mu.Unlock()
				fallthrough
			case "restart":
				in.close()
				if err := s.close(); err != nil {
					r.Fatal(err)
				}
				s, _ = openTestSpool(t, dir, spoolFiles*fileBytes)
				in = &spoolReader{spool: s}
			}
		}
		in.close()
		if err := s.close(); err != nil {
			r.Fatal(err)
		}
	})
}

// The records of the other files arrive, and each damaged file is reported once.
func TestDamageCostsOneFile(t *testing.T) {
	s, _ := openTestSpool(t, t.TempDir(), spoolFiles*fileBytes)
	defer s.close()
	for range 40 {
		if err := s.add(make([]byte, fileBytes/10)); err != nil {
			t.Fatal(err)
		}
	}
	in := &spoolReader{spool: s}
	defer in.close()
	read := func() (records, damages int) {
		for {
			record, number, err := in.oldest()
			switch {
			case errors.Is(err, errDamaged):
				damages++
				if err := s.skip(number); err != nil {
					t.Fatal(err)
				}
			case err != nil:
				t.Fatal(err)
			case record == nil:
				return records, damages
			default:
				if string(record) != "mark" {
					records++
				}
				s.done(number)
			}
		}
	}
	g := s.segments
	want := int(g[1].first-g[0].first) - 1 // without its mark
	for _, x := range g[3 : len(g)-1] {
		want += int(x.bytes) / (recordHead + fileBytes/10)
	}
	damaged := bytes.Repeat([]byte{255}, fileBytes)
	err := errors.Join(os.Remove(s.path(g[1].first)), os.WriteFile(s.path(g[2].first), damaged, 0o600),
		os.WriteFile(s.path(g[len(g)-1].first), damaged, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if got, damages := read(); got != want || damages != 3 {
		t.Errorf("%d records and %d damages, want %d and 3", got, damages, want)
	}
	if err := s.add([]byte("next")); err != nil { // the damaged file was being written
		t.Fatal(err)
	}
	if got, damages := read(); got != 1 || damages != 0 {
		t.Errorf("%d records and %d damages after them, want 1 and 0", got, damages)
	}
}

// A full spool drops and counts the oldest records, and removes sent ones.
func TestFullSpoolDropsTheOldest(t *testing.T) {
	dir := t.TempDir()
	s, _ := openTestSpool(t, dir, spoolFiles*fileBytes)
	big := make([]byte, fileBytes)
	for range spoolFiles + 8 {
		if err := s.add(big); err != nil {
			t.Fatal(err)
		}
	}
	files := func() int {
		all, err := filepath.Glob(filepath.Join(dir, "0*"))
		if err != nil {
			t.Fatal(err)
		}
		return len(all)
	}
	if lost := s.lost(); lost == 0 || files() > spoolFiles || s.lost() != 0 {
		t.Errorf("%d records dropped, %d files left", lost, files())
	}
	in, left := &spoolReader{spool: s}, 0
	defer in.close()
	for {
		got, number, err := in.oldest()
		if err != nil {
			t.Fatal(err)
		}
		if got == nil {
			break
		}
		if len(got) == len(big) {
			left++
		}
		s.done(number)
	}
	if left < spoolFiles/2 || left > spoolFiles {
		t.Errorf("%d of %d records are left in a spool for %d", left, spoolFiles+8, spoolFiles)
	}
	if files() != 1 {
		t.Errorf("%d files are left of what was sent", files())
	}
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	if _, seen := openTestSpool(t, dir, 1); len(seen) != 2 {
		t.Errorf("%d records seen of the last file", len(seen))
	}
}
