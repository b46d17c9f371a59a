package server

import (
	"path/filepath"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/heldport"
)

// TestCloseWithoutRun gives everything back: the same directory and port open again.
func TestCloseWithoutRun(t *testing.T) {
	dir, listen := filepath.Join(t.TempDir(), "data"), heldport.Address(t)
	registry := heldport.Address(t)
	for range 2 {
		s, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Version: "test"}) // with the real builder
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	s, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: "0.0.0.0:0"}) // its certificate is renewed for all addresses
	if err != nil {
		t.Fatal(err)
	}
	if !s.sans.in(s.Node()) {
		t.Errorf("addresses: %v", s.sans)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s, err = New(Config{Dir: dir, RegistryAddr: registry, Listen: "127.0.0.1:0", Names: []string{"paas.example.com", "203.0.113.7"}})
	if err != nil {
		t.Fatal(err)
	}
	leaf := s.Node().ServerConfig().Certificates[0].Leaf
	for _, name := range []string{"paas.example.com", "203.0.113.7", "127.0.0.1", "localhost"} { // what git looks for
		if err := leaf.VerifyHostname(name); err != nil {
			t.Error(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"PAAS.example.com", "paas", "https://paas.example.com", "*.example.com", ""} {
		if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Names: []string{name}}); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("takes %q for a name of its certificate: %v", name, err)
		}
	}
	if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: "nonsense"}); err == nil {
		t.Error("listens on nonsense")
	}
	if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Domain: "UPPER.example"}); err == nil {
		t.Error("takes a domain that is none")
	}
}
