package certstest

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity"
)

// Store is an in-memory certs.Remote with an edge CA.
type Store struct {
	ca *identity.Authority

	mu     sync.Mutex
	down   bool
	files  map[string][]byte
	locks  map[string]lockState
	signed int
}

type lockState struct {
	holder  string
	expires time.Time
}

// ErrDown is the error of every call while the Store is down.
var ErrDown = cluster.Errorf(cluster.KindUnavailable, "session", "no server can be reached")

// NewStore returns an empty Store with a new edge CA.
func NewStore(t testing.TB) *Store {
	t.Helper()
	ca, err := identity.NewAuthority("edge", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return &Store{ca: ca, files: map[string][]byte{}, locks: map[string]lockState{}}
}

// SetDown sets whether calls fail with ErrDown.
func (s *Store) SetDown(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

func (s *Store) do(f func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return ErrDown
	}
	return f()
}

func (s *Store) LoadFile(_ context.Context, key string) (b []byte, _ time.Time, err error) {
	err = s.do(func() error {
		var ok bool
		if b, ok = s.files[key]; !ok {
			return fs.ErrNotExist
		}
		return nil
	})
	return b, time.Time{}, err
}

func (s *Store) StoreFile(_ context.Context, key string, value []byte) error {
	return s.do(func() error { s.files[key] = slices.Clone(value); return nil })
}

func (s *Store) DeleteFile(_ context.Context, key string) error {
	return s.do(func() error {
		for k := range s.files {
			if k == key || strings.HasPrefix(k, key+"/") {
				delete(s.files, k)
			}
		}
		return nil
	})
}

func (s *Store) ListFiles(_ context.Context, prefix string) (keys []string, err error) {
	err = s.do(func() error {
		for k := range s.files {
			if strings.HasPrefix(k, prefix) {
				keys = append(keys, k)
			}
		}
		return nil
	})
	return keys, err
}

func (s *Store) Lock(_ context.Context, name, holder string, ttl time.Duration) error {
	return s.do(func() error {
		l, ok := s.locks[name]
		if ok && l.holder != holder && time.Now().Before(l.expires) {
			if ttl == 0 {
				return nil
			}
			return cluster.Conflict("lock", "lock %s is held", name)
		}
		if ttl == 0 {
			delete(s.locks, name)
			return nil
		}
		s.locks[name] = lockState{holder, time.Now().Add(ttl)}
		return nil
	})
}

func (s *Store) SignEdge(_ context.Context, csr []byte) (pem []byte, err error) {
	err = s.do(func() error {
		s.signed++
		pem, err = s.ca.SignHosts(csr, func(string) bool { return true }, time.Now())
		return err
	})
	return pem, err
}

// Signatures returns the number of certificates signed so far.
func (s *Store) Signatures() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.signed
}

// TempDir is like t.TempDir, but uses memory if possible. Routers sync each file, which is slow on a busy disk.
func TempDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "paas-router-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// LookupLoopback resolves every name to 127.0.0.1, so that tests make no DNS queries.
func LookupLoopback(context.Context, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
}

// DialRefused fails every connection, like a firewall.
func DialRefused(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("connection refused")
}

// CertificatePEM returns the certificate of the edge CA.
func (s *Store) CertificatePEM() string { return s.ca.CertificatePEM() }
