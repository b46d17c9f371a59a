package certs

import (
	"context"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/caddyserver/certmagic"

	"paas/router/statedir"
)

// certificateDir is where certificates lie below Config.Dir.
const certificateDir = "certificates"

// localStorage is certmagic's storage on this router's disk alone, with locks
// that hold in this process. Certificates of the edge CA live in it: signing
// another one costs a call, replicating keys would cost a Raft write each.
type localStorage struct {
	dir  *writeBackDir
	mu   sync.Mutex
	held map[string]chan struct{} // closed by Unlock
}

var _ certmagic.Storage = (*localStorage)(nil)

func newLocalStorage(d *statedir.Dir, log *slog.Logger) *localStorage {
	return &localStorage{dir: newWriteBackDir(d, log), held: map[string]chan struct{}{}}
}

// String names the storage in certmagic's log. Without it, the logger would read held without the mutex.
func (*localStorage) String() string { return "local" }

func (s *localStorage) Lock(ctx context.Context, name string) error {
	for {
		s.mu.Lock()
		wait := s.held[name]
		if wait == nil {
			s.held[name] = make(chan struct{})
			s.mu.Unlock()
			return nil
		}
		s.mu.Unlock()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-wait:
		}
	}
}

func (s *localStorage) Unlock(_ context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if done := s.held[name]; done != nil {
		close(done)
		delete(s.held, name)
	}
	return nil
}

func (s *localStorage) Store(_ context.Context, key string, value []byte) error {
	return s.dir.Write(certificateFile(key), value)
}

func (s *localStorage) Load(_ context.Context, key string) ([]byte, error) {
	return s.dir.Read(certificateFile(key))
}

func (s *localStorage) Delete(_ context.Context, key string) error {
	return s.dir.Remove(certificateFile(key))
}

func (s *localStorage) Exists(_ context.Context, key string) bool {
	_, err := s.dir.Stat(certificateFile(key))
	return err == nil
}

func (s *localStorage) List(_ context.Context, dir string, recursive bool) ([]string, error) {
	names, err := s.dir.List(certificateFile(dir))
	if err != nil {
		return nil, err
	}
	for i, n := range names {
		names[i] = strings.TrimPrefix(n, certificateDir+"/")
	}
	return children(names, dir, recursive), nil
}

func (s *localStorage) Stat(_ context.Context, key string) (certmagic.KeyInfo, error) {
	info, err := s.dir.Stat(certificateFile(key))
	info.Key = key
	return info, err
}

func certificateFile(key string) string { return path.Join(certificateDir, key) }

// children returns the keys below dir; without recursive, what lies directly in
// it, directories included.
func children(keys []string, dir string, recursive bool) []string {
	prefix := strings.TrimSuffix(dir, "/") + "/"
	var out []string
	for _, k := range keys {
		rest, ok := strings.CutPrefix(k, prefix)
		if !ok || rest == "" {
			continue
		}
		if !recursive {
			first, _, _ := strings.Cut(rest, "/")
			k = prefix + first
		}
		out = append(out, k)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
