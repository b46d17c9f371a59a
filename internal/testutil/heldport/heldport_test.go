package heldport

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

// Among 600 ports that were only drawn at random, about 15 would appear twice.
func TestNoPortIsReturnedTwice(t *testing.T) {
	seen := map[string]bool{}
	for range 600 {
		address := Address(t)
		if seen[address] {
			t.Fatalf("%s was returned twice", address)
		}
		seen[address] = true
	}
}

func TestPortRefusesConnectionsBetweenListeners(t *testing.T) {
	address := Address(t)
	for range 2 {
		if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("without a listener: got %v, want a refusal", err)
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(conn.Close(), l.Close()); err != nil {
			t.Fatal(err)
		}
	}
}
