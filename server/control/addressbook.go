package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"

	"paas/cluster"
	"paas/internal/atomicfile"
)

// AddressBook holds the addresses of the nodes, from the state, from a file of the previous run and from recent
// connections. It lets servers find each other before there is a leader, even if addresses have changed. It is safe
// for concurrent use.
type AddressBook struct {
	path string
	self cluster.NodeID
	log  *slog.Logger

	unsaved bool // the file is older than the roster; used only by Update

	mu       sync.Mutex
	current  *cluster.Roster           // guarded by mu, as is the rest
	observed map[cluster.NodeID]string // addresses at which nodes responded, if they differ from the roster
}

// OpenAddressBook loads the address book at path. A missing file yields an empty book.
func OpenAddressBook(path string, self cluster.NodeID, log *slog.Logger) (*AddressBook, error) {
	b := &AddressBook{path: path, self: self, log: log, current: &cluster.Roster{}, observed: map[cluster.NodeID]string{}}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err == nil {
		err = json.Unmarshal(data, b.current)
	}
	if err != nil {
		return nil, fmt.Errorf("read the node list: %w", err)
	}
	return b, nil
}

// Update applies a roster and saves it if it is new or not saved yet. saved reports that nothing is left to write.
// Calls must not overlap. The write does not block lookups, which every new connection needs.
func (b *AddressBook) Update(r *cluster.Roster) (saved bool) {
	if !b.accept(r) && !b.unsaved {
		return true
	}
	data, err := json.Marshal(r)
	if err == nil {
		err = atomicfile.Write(b.path, data, 0o600)
	}
	if err != nil && !b.unsaved { // logged once, although it is retried until it succeeds
		b.log.Warn("failed to save the node list; after a restart, nodes that moved will be tried at their old "+
			"addresses", "err", err)
	}
	b.unsaved = err != nil
	return !b.unsaved
}

// accept adopts r and reports true if it is newer than the current roster. Until a leader is elected, a restarted server
// has only its last snapshot, which may lack newer nodes. Adopting that older roster would prevent the election.
func (b *AddressBook) accept(r *cluster.Roster) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(r.Members) == 0 || r.Index < b.current.Index || b.current.Same(r) {
		return false
	}
	for id := range b.observed {
		old, _ := b.current.Member(id)
		if m, ok := r.Member(id); !ok || old.Address != m.Address {
			delete(b.observed, id) // the node was removed, or has registered a newer address
		}
	}
	b.current = r
	return true
}

// Addresses returns the candidate addresses of a node, most likely first.
func (b *AddressBook) Addresses(id cluster.NodeID) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []string
	if at := b.observed[id]; at != "" {
		all = append(all, at)
	}
	if m, ok := b.current.Member(id); ok && m.Address != "" && !slices.Contains(all, m.Address) {
		all = append(all, m.Address)
	}
	return all
}

// RecordAddress records that a node responded at an address.
func (b *AddressBook) RecordAddress(id cluster.NodeID, address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m, known := b.current.Member(id)
	if !known || id == b.self {
		return
	}
	if m.Address == address {
		delete(b.observed, id)
		return
	}
	b.observed[id] = address
}

// NoteCaller records the IP address from which a node connected. It probably listens there on its previous port.
func (b *AddressBook) NoteCaller(id cluster.NodeID, from net.Addr) {
	host, _, err := net.SplitHostPort(from.String())
	if err != nil {
		return
	}
	b.mu.Lock()
	m, known := b.current.Member(id)
	b.mu.Unlock()
	if _, port, err := net.SplitHostPort(m.Address); known && err == nil {
		b.RecordAddress(id, net.JoinHostPort(host, port))
	}
}

// IsRemoved reports whether a node was removed from the cluster.
func (b *AddressBook) IsRemoved(id cluster.NodeID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.current.Refuses(id)
}

// servers are the other servers.
func (b *AddressBook) servers() []cluster.NodeID {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []cluster.NodeID
	for _, m := range b.current.Servers() {
		if m.ID != b.self {
			all = append(all, m.ID)
		}
	}
	return all
}

// serverAddresses returns the addresses of all servers, including this one.
func (b *AddressBook) serverAddresses() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []string
	for _, m := range b.current.Servers() {
		if m.Address != "" {
			all = append(all, m.Address)
		}
	}
	return all
}

// Roster returns the newest roster.
func (b *AddressBook) Roster() *cluster.Roster {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.current
}
