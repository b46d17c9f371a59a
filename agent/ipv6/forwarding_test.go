package ipv6

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func fakeKernel(t *testing.T, values map[string]string) Forwarding {
	f := Forwarding{t.TempDir() + "/", t.TempDir() + "/mark"}
	for name, v := range values {
		if err := errors.Join(os.MkdirAll(filepath.Dir(f.dir+name), 0o700), set(f.dir+name, v)); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func TestForwardingKeepsAdvertisementsAndIsUndone(t *testing.T) {
	before := map[string]string{"all/forwarding": "0", "slaac/forwarding": "0", "slaac/accept_ra": "1",
		"static/accept_ra": "0", "always/accept_ra": "2", "router/forwarding": "1", "router/accept_ra": "1"}
	during := map[string]string{"all/forwarding": "1", "slaac/accept_ra": "2", "static/accept_ra": "0", "router/accept_ra": "1"}
	f := fakeKernel(t, before)
	want := func(values map[string]string, errs ...error) {
		t.Helper()
		for name, v := range values {
			if got, err := get(f.dir+name), errors.Join(errs...); got != v || err != nil {
				t.Fatalf("%s is %s, want %s: %v", name, got, v, err)
			}
		}
	}
	want(during, f.Enable(func() error { return nil }))
	// The kernel copies all/forwarding to each interface.
	want(during, set(f.dir+"slaac/forwarding", "1"), set(f.dir+"slaac/accept_ra", "1"), f.KeepAdvertisements())
	want(before, set(f.dir+"slaac/forwarding", "0"), set(f.dir+"router/forwarding", "0"), f.Restore())
	if f.Owned() {
		t.Error("the mark is left")
	}
}

func TestForwardingIsUnchangedWithoutAFilterAndOnARouter(t *testing.T) {
	for _, was := range []string{"0", "1"} {
		f := fakeKernel(t, map[string]string{"all/forwarding": was})
		err := f.Enable(func() error { return errors.ErrUnsupported })
		if (err == nil) != (was == "1") || f.Owned() || f.Restore() != nil || get(f.dir+"all/forwarding") != was {
			t.Errorf("forwarding was %s: %v", was, err)
		}
	}
}
