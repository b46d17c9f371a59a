package control

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// A starting server has only the state of its last snapshot, which may be older than the saved roster.
func TestAddressBookIgnoresOlderRoster(t *testing.T) {
	path := filepath.Join(t.TempDir(), "roster.json")
	one, two := cluster.Member{ID: "1", Address: "10.0.0.1:7443", Server: true},
		cluster.Member{ID: "2", Address: "10.0.0.2:7443", Server: true}
	b, err := OpenAddressBook(path, "1", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	b.Update(&cluster.Roster{Index: 20, Members: []cluster.Member{one, two}})
	again, err := OpenAddressBook(path, "1", b.log)
	if err != nil {
		t.Fatal(err)
	}
	again.Update(&cluster.Roster{Index: 10, Members: []cluster.Member{one}})
	if got := again.Addresses("2"); !slices.Equal(got, []string{two.Address}) {
		t.Errorf("after a start from an older snapshot the other server is at %v", got)
	}
	again.Update(&cluster.Roster{Index: 21, Members: []cluster.Member{one}})
	if got := again.Addresses("2"); len(got) != 0 {
		t.Errorf("who left is still at %v", got)
	}
}

// Saving is retried, because the disk may be full for a while.
func TestAddressBookRetriesSave(t *testing.T) {
	said := &bytes.Buffer{}
	path := filepath.Join(t.TempDir(), "later", "roster")
	b, err := OpenAddressBook(path, "1", slog.New(slog.NewTextHandler(said, nil)))
	if err != nil {
		t.Fatal(err)
	}
	r := &cluster.Roster{Members: []cluster.Member{{ID: "1", Address: "10.0.0.1:7443", Server: true}}}
	for range 2 {
		if b.Update(r) {
			t.Fatal("saved to where nothing can be")
		}
	}
	if n := strings.Count(said.String(), "failed to save"); n != 1 {
		t.Errorf("it was said %d times:\n%s", n, said)
	}
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if !b.Update(r) {
		t.Error("not saved once that is possible")
	}
	if again, err := OpenAddressBook(path, "1", b.log); err != nil || !again.current.Same(r) {
		t.Errorf("after a restart: %+v, %v", again.current, err)
	}
}

// The address at which a node was seen is dropped when the node is removed or reports a new address.
func TestAddressBookDropsStaleAddresses(t *testing.T) {
	b, err := OpenAddressBook(t.TempDir()+"/roster.json", "1", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	members := []cluster.Member{{ID: "1", Address: "10.0.0.1:7443", Server: true},
		{ID: "2", Address: "10.0.0.2:7443", Server: true}, {ID: "3", Address: "10.0.0.3:7443", Server: true}}
	b.Update(&cluster.Roster{Members: members})
	for _, id := range []cluster.NodeID{"2", "3"} {
		b.RecordAddress(id, "10.0.9."+string(id)+":7443")
		if got := b.Addresses(id); len(got) != 2 {
			t.Fatalf("%s is at %v", id, got)
		}
	}
	b.Update(&cluster.Roster{Members: members[:2], Removed: []cluster.NodeID{"3"}})
	if got := b.Addresses("2"); len(got) != 2 || got[0] != "10.0.9.2:7443" {
		t.Errorf("a member is at %v", got)
	}
	if got := b.Addresses("3"); len(got) != 0 {
		t.Errorf("a removed node is at %v", got)
	}
	again, err := OpenAddressBook(b.path, "1", b.log)
	if err != nil || !again.IsRemoved("3") || again.IsRemoved("2") {
		t.Errorf("after a restart: %v", err)
	}
}
